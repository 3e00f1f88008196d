// Reads from followers through ioredis, and prints the outcome of each read.
const Redis = require("ioredis");
const { existsSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

const seeds = [{ host: "127.0.0.1", port: Number(process.argv[2]) }];
const client = process.argv[3] === "CLUSTER"
  ? new Redis.Cluster(seeds, { scaleReads: "all" })
  : new Redis({ name: "main", role: "slave", sentinels: seeds });
client.on("error", (error) => console.error(error.message));

(async () => {
  for (;;) {
    if (!existsSync("idle")) {
      await client.get("k").then(() => console.log("ioredis"), (error) => console.log("ioredis", error.message));
    }
    await sleep(50);
  }
})();
