// Writes through Sentinel with ioredis and node-redis, and their default settings. The arguments are the addresses. ../run-sentinel reads the output.
import { setTimeout as sleep } from "node:timers/promises"
import { Redis } from "ioredis"
import { createSentinel } from "redis"

const sentinels = process.argv.slice(2).map((address) => {
  const [host, port] = address.split(":")
  return { host, port: Number(port) }
})

/**
 * @param {string} name
 * @param {{ incr(key: string): Promise<unknown> }} client
 */
async function write(name, client) {
  for (;;) {
    const began = Date.now()
    await client.incr(name).then(
      (count) => console.log(`wrote ${name} ${began} ${Date.now()} ${count}`),
      (error) => console.log(`failed ${name}`, error.message),
    )
    await sleep(100)
  }
}

const ioredis = new Redis({ sentinels, name: "mymaster" })
ioredis.on("error", (error) => console.log("failed ioredis", error.message))
const nodeRedis = createSentinel({ sentinelRootNodes: sentinels, name: "mymaster" })
nodeRedis.on("error", (error) => console.log("failed node-redis", String(error)))
await nodeRedis.connect()

await Promise.all([write("ioredis", ioredis), write("node-redis", nodeRedis)])
