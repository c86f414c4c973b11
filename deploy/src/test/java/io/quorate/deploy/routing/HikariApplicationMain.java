package io.quorate.deploy.routing;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Inserts rows through pgjdbc and HikariCP. {@link Applications} describes the arguments and the output. */
final class HikariApplicationMain {
    private HikariApplicationMain() {}

    public static void main(String[] arguments) {
        for (String argument : arguments) {
            String[] client = argument.split("=", 2);
            new Thread(() -> write(client[0], client[1])).start();
        }
    }

    private static void write(String name, String url) {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(url);
            pool.setPassword(System.getenv("PGPASSWORD"));
            for (int number = 1; ; number++) {
                String result = "ok";
                try (Connection connection = pool.getConnection();
                        PreparedStatement insert = connection.prepareStatement("INSERT INTO writes VALUES (?, ?)")) {
                    connection.setAutoCommit(false);
                    insert.setString(1, name);
                    insert.setInt(2, number);
                    insert.executeUpdate();
                    connection.commit();
                } catch (SQLException e) {
                    result = e.toString();
                }
                System.out.println(name + " " + number + " " + System.currentTimeMillis() + " " + result);
                LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
            }
        }
    }
}
