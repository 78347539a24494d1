// Writes through Sentinel with ioredis and node-redis, and their default settings. A second ioredis listens to the Sentinels.
// The arguments are the addresses. ../run-sentinel reads the output.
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
const listening = new Redis({ sentinels, name: "mymaster", failoverDetector: true, sentinelCommandTimeout: 1000 })
listening.on("error", (error) => console.log("failed ioredis-listening", error.message))
const nodeRedis = createSentinel({ sentinelRootNodes: sentinels, name: "mymaster" })
nodeRedis.on("error", (error) => console.log("failed node-redis", String(error)))
await nodeRedis.connect()

const replica = new Redis({ sentinels, name: "mymaster", role: "slave" })
await ioredis.set("for-replica", "new")
console.log("replica", (await replica.role())[0], await replica.get("for-replica"))
replica.disconnect()

await Promise.all([write("ioredis", ioredis), write("ioredis-listening", listening), write("node-redis", nodeRedis)])
