// A queue of BullMQ that moves to another server. ../run-mirror starts this program in each of its roles.
import assert from "node:assert/strict"
import { appendFileSync, readFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { Queue, Worker } from "bullmq"
import { Redis } from "ioredis"

const BULK = 50
const HOUR_MS = 3_600_000

const [role, url] = process.argv.slice(2)
const jobs = Number(process.env.JOBS)
const connection = new Redis(url, { maxRetriesPerRequest: null })
const queue = new Queue("mails", { connection })

/** @param {number} mail */
function job(mail) {
  const kinds = [{}, {}, { priority: 1 + (mail % 7) }, { delay: mail % 8 === 3 ? 500 : HOUR_MS }]
  return { name: "send", data: { mail }, opts: { jobId: `mail-${mail}`, ...kinds[mail % kinds.length] } }
}

/** @param {(mail: number) => Promise<unknown>} send */
function work(send) {
  const options = { connection, concurrency: 20, lockDuration: 2000, stalledInterval: 500, maxStalledCount: 100 }
  const worker = new Worker("mails", ({ data }) => send(data.mail), options)
  return worker.on("completed", ({ data }) => appendFileSync("completed", `${data.mail}\n`))
}

/** Adds all jobs, while a worker does a quarter of them at full speed. The next ones are slow, and some never end. */
async function before() {
  let begun = 0
  const worker = work(async () => {
    if (++begun > jobs / 4) await sleep(begun % 10 === 0 ? HOUR_MS : 200)
  })
  const isBusy = new Promise((resolve) => worker.on("completed", () => begun > jobs / 4 + 10 && resolve(true)))
  for (let first = 0; first < jobs; first += BULK) {
    await queue.addBulk(Array.from({ length: Math.min(BULK, jobs - first) }, (_, i) => job(first + i)))
  }
  await isBusy
  console.log("busy")
}

/** Finishes the jobs that the first worker has left in any state. */
async function after() {
  const found = await queue.getJobCounts("completed", "active", "delayed", "prioritized", "waiting")
  for (const state of ["completed", "active", "delayed", "prioritized"]) assert.ok(found[state] > 0, `no job is ${state}`)
  while ((await queue.getDelayedCount()) > 0) await queue.promoteJobs({ count: BULK })
  const worker = work(async () => {})
  while ((await queue.getCompletedCount()) < jobs) await sleep(100)
  await worker.close()
  assert.equal(await queue.getJobCountByTypes("active", "delayed", "prioritized", "waiting", "failed"), 0)
  const completed = readFileSync("completed", "utf8").trim().split("\n")
  assert.equal(new Set(completed).size, jobs, "a job was lost")
  assert.equal(completed.length, jobs, "a job was completed twice")
  console.log(`all ${jobs} jobs are done; at the switch: ${JSON.stringify(found)}`)
  await queue.close()
  connection.disconnect()
}

await (role === "before" ? before() : after())
