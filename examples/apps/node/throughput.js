// Measures BullMQ, for bench/side-by-side.sh. Each argument is the port of one round: 10,000 jobs are added, 50 at a time, and then
// processed with a concurrency of 50. Prints the port and the jobs per second of each round.
import { Queue, Worker } from "bullmq"
import { Redis } from "ioredis"

const JOBS = 10_000
const AT_ONCE = 50

/** @param {number} port */
async function round(port) {
  const connection = new Redis({ host: "127.0.0.1", port, maxRetriesPerRequest: null })
  const queue = new Queue("throughput", { connection })
  await queue.waitUntilReady()
  const began = performance.now()
  for (let first = 0; first < JOBS; first += AT_ONCE) {
    const jobs = Array.from({ length: AT_ONCE }, (_, i) => queue.add("mail", { to: first + i }, { removeOnComplete: true }))
    await Promise.all(jobs)
  }
  const worker = new Worker(queue.name, async () => {}, { connection, concurrency: AT_ONCE })
  await new Promise((resolve, reject) => {
    let completed = 0
    worker.on("completed", () => ++completed === JOBS && resolve(completed))
    worker.on("failed", (_, error) => reject(error))
    worker.on("error", reject)
  })
  const seconds = (performance.now() - began) / 1000
  await worker.close()
  await queue.close()
  await connection.quit()
  return Math.round(JOBS / seconds)
}

for (const port of process.argv.slice(2)) console.log(port, await round(Number(port)))
