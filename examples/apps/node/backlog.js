// A backlog that BullMQ or Bull clears. ../run-backlog starts this program, and tells it when to clear.
import assert from "node:assert/strict"
import { once } from "node:events"
import { setTimeout as sleep } from "node:timers/promises"
import Bull from "bull"
import { Queue } from "bullmq"
import { Redis } from "ioredis"

const BULK = 1000
const PRODUCERS = 16
const HOUR_MS = 3_600_000

const clearing = process.argv[2]
const jobs = Number(process.env.JOBS)
const url = String(process.env.REDIS)

/**
 * @param {(Queue | Bull.Queue)[]} producers connections to the same queue
 * @param {{delay?: number}} opts of each job
 * @param {() => Promise<unknown[] | void>} clear may return the removed jobs
 */
async function run(producers, opts, clear) {
  const filling = producers.map(async (producer, number) => {
    for (let first = number * BULK; first < jobs; first += producers.length * BULK) {
      const length = Math.min(BULK, jobs - first)
      await producer.addBulk(Array.from({ length }, (_, i) => ({ name: "send", data: { mail: first + i }, opts })))
    }
  })
  await Promise.all(filling)
  const [queue] = producers
  assert.equal(await queue.count(), jobs)
  await sleep(5) // clean(1, …) spares the jobs of the last millisecond.
  console.log("filled")
  await once(process.stdin, "data")
  process.stdin.destroy()

  const begun = performance.now()
  const removed = await clear()
  console.log(((performance.now() - begun) / 1000).toFixed(3))
  if (removed) assert.equal(new Set(removed).size, jobs)
  assert.equal(await queue.count(), 0)
  await Promise.all(producers.map((producer) => producer.close()))
}

if (clearing.startsWith("bullmq-")) {
  // addBulk() is a pipeline of scripts, of which a server executes only a few at a time for each connection.
  const connections = Array.from({ length: PRODUCERS }, () => new Redis(url))
  const producers = connections.map((connection) => new Queue("backlog", { connection }))
  const [queue] = producers
  if (clearing === "bullmq-drain") await run(producers, {}, () => queue.drain())
  else if (clearing === "bullmq-clean") await run(producers, {}, () => queue.clean(0, 0, "wait"))
  else await run(producers, {}, () => queue.obliterate())
  connections.forEach((connection) => connection.disconnect())
} else {
  const queue = new Bull("backlog", url)
  if (clearing === "bull-clean-wait") await run([queue], {}, () => queue.clean(1, "wait"))
  else await run([queue], { delay: HOUR_MS }, () => queue.clean(1, "delayed"))
}
