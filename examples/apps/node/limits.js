// Usage: node limits.js PORT FILE
// Runs rate-limiter-flexible, and scripts of defineCommand in transactions, until the file exists. Any error or wrong count ends it with 1.
// ioredis sends the text of a script once for each connection, and cannot repeat a part of a transaction after NOSCRIPT.
import assert from "node:assert/strict"
import { existsSync } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { Redis } from "ioredis"
import { RateLimiterRedis } from "rate-limiter-flexible"

const [port, end] = process.argv.slice(2)
const users = Array.from({ length: 50 }, (_, i) => `user-${i}`)

/**
 * Each round begins without scripts, as a new cluster does.
 * @param {number} number
 */
async function round(number) {
  const redis = new Redis(Number(port))
  await redis.script("FLUSH")
  const expected = users.map(() => number)

  const limiter = new RateLimiterRedis({ storeClient: redis, points: 1e9, duration: 3600 })
  const results = await Promise.all(users.map((user) => limiter.consume(user)))
  assert.deepEqual(results.map((result) => result.consumedPoints), expected)

  redis.defineCommand("count", { numberOfKeys: 1, lua: "return redis.call('incr', KEYS[1])" })
  const replies = await redis.multi(users.map((user) => ["count", user])).exec()
  assert.deepEqual(replies?.map(([error, count]) => error?.message ?? count), expected)
  await redis.quit()
}

for (let number = 1, isLast = false; !isLast; number++) {
  isLast = existsSync(end)
  await round(number)
  console.log("round", number)
  await setTimeout(100)
}
