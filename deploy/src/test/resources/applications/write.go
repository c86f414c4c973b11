// Inserts rows through pgx. Applications.java describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v4/pgxpool"
)

func write(name string, url string) {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		log.Fatal(err)
	}
	config.LazyConnect = true
	pool, err := pgxpool.ConnectConfig(context.Background(), config)
	if err != nil {
		log.Fatal(err)
	}
	for number := 1; ; number++ {
		result := "ok"
		if _, err := pool.Exec(context.Background(), "INSERT INTO writes VALUES ($1, $2)", name, number); err != nil {
			result = err.Error()
		}
		fmt.Println(name, number, time.Now().UnixMilli(), result)
		time.Sleep(200 * time.Millisecond)
	}
}

func main() {
	for _, argument := range os.Args[1:] {
		name, url, _ := strings.Cut(argument, "=")
		go write(name, url)
	}
	select {}
}
