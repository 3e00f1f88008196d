// Writes through ioredis and node-redis with their default settings, and prints the name of each that succeeds.
const Redis = require("ioredis");
const { createSentinel } = require("redis");
const { setTimeout: sleep } = require("node:timers/promises");

const voters = [{ host: "127.0.0.1", port: Number(process.argv[2]) }];

async function write(name, client) {
  for (;;) {
    await client.set(name, "v").then(() => console.log(name), (error) => console.error(name, error.message));
    await sleep(50);
  }
}

const report = (error) => console.error(error.message);
write("ioredis", new Redis({ name: "main", sentinels: voters }).on("error", report));
const nodeRedis = createSentinel({ name: "main", sentinelRootNodes: voters }).on("error", report);
nodeRedis.connect().then(() => write("node-redis", nodeRedis));
