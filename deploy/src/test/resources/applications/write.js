// @ts-check
// Inserts rows through node-postgres. Applications.java describes the arguments and the output.
"use strict";
const { setTimeout: sleep } = require("node:timers/promises");
const { Pool } = require("pg");

/**
 * @param {string} name
 * @param {string} connectionString
 */
async function write(name, connectionString) {
  const pool = new Pool({ connectionString });
  pool.on("error", (/** @type {Error} */ error) => console.error(`an idle connection was closed: ${error}`));
  for (let number = 1; ; number++) {
    const result = await pool.query("INSERT INTO writes VALUES ($1, $2)", [name, number]).then(() => "ok", String);
    console.log(`${name} ${number} ${Date.now()} ${result}`);
    await sleep(200);
  }
}

for (const argument of process.argv.slice(2)) {
  const separator = argument.indexOf("=");
  void write(argument.slice(0, separator), argument.slice(separator + 1));
}
