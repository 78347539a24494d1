// Writes through Sentinel with ioredis and its default settings. The arguments are the addresses. ../run-sentinel reads the output.
import { setTimeout as sleep } from "node:timers/promises"
import { Redis } from "ioredis"

const sentinels = process.argv.slice(2).map((address) => {
  const [host, port] = address.split(":")
  return { host, port: Number(port) }
})
const redis = new Redis({ sentinels, name: "mymaster" })
redis.on("error", (error) => console.log("failed ioredis", error.message))

for (;;) {
  const began = Date.now()
  await redis.incr("ioredis").then(
    (count) => console.log(`wrote ioredis ${began} ${Date.now()} ${count}`),
    (error) => console.log("failed ioredis", error.message),
  )
  await sleep(100)
}
