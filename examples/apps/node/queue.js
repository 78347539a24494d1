// A job queue with BullMQ. Four workers process 1,000 jobs, and the leader of the queue is killed meanwhile. No job is lost.
// None is processed twice, except where BullMQ repeats a stalled job.
import assert from "node:assert/strict"
import { setTimeout as sleep } from "node:timers/promises"
import { FlowProducer, Queue, QueueEvents, Worker } from "bullmq"
import { Cluster } from "ioredis"

const connection = new Cluster(
  process.env.NODES.split(",").map((node) => ({ host: node.split(":")[0], port: Number(node.split(":")[1]) })),
  { redisOptions: { maxRetriesPerRequest: null } }, // BullMQ requires this.
)
connection.on("error", () => {})
const options = { connection, prefix: "{mail}" } // The braces keep all keys of the queue in one shard.

const count = (counts, id) => counts.set(id, (counts.get(id) ?? 0) + 1)
const processed = new Map() // By job, without failed attempts.
const stalled = new Map()
const completed = new Set()

async function send(job) {
  if (job.data.fails && job.attemptsMade === 0) throw new Error("the first attempt fails")
  await sleep(1)
  count(processed, job.id)
}

const workers = Array.from({ length: 4 }, () =>
  new Worker("mail", send, {
    ...options,
    concurrency: 10,
    runRetryDelay: 500, // After a lost connection; the default is 15 s.
    lockDuration: 4000, // A job whose worker was lost runs again after this time; the default is 30 s.
    stalledInterval: 1000,
  })
    .on("error", () => {})
    .on("stalled", (id) => count(stalled, id)),
)
const events = new QueueEvents("mail", options)
events.on("error", () => {}).on("completed", ({ jobId }) => completed.add(jobId))
await events.waitUntilReady()

const queue = new Queue("mail", options)
const jobs = Array.from({ length: 1000 }, (_, i) => ({
  name: "send",
  data: { fails: i % 10 === 0 },
  opts: { jobId: `job-${i}`, delay: i % 10 === 1 ? 200 : 0, attempts: 2, backoff: 100 },
}))
for (let i = 0; i < jobs.length; i += 100) {
  if (i === 500) assert((await fetch(`${process.env.KILL_LEADER_OF}{mail}`)).ok)
  const add = () => queue.addBulk(jobs.slice(i, i + 100)).catch(() => null)
  while (!(await add())) await sleep(20) // A job with an ID is not added twice.
}
for (const end = Date.now() + 30_000; completed.size < jobs.length; await sleep(20)) assert(Date.now() < end, "a job is lost")
for (const { opts } of jobs) {
  const times = processed.get(opts.jobId)
  assert(times >= 1 && times <= 1 + (stalled.get(opts.jobId) ?? 0), `${opts.jobId} was processed ${times} times`)
}
assert.equal(await queue.getCompletedCount(), jobs.length)

// A job with parts is processed after all of its parts.
const flow = await new FlowProducer(options).add({
  name: "report",
  queueName: "mail",
  children: Array.from({ length: 10 }, (_, i) => ({ name: "part", queueName: "mail", data: i })),
})
await flow.job.waitUntilFinished(events, 30_000)
assert.equal(Object.keys(await flow.job.getChildrenValues()).length, 10)

process.exit() // Closes all connections. With a server down, closing them one by one does not always end.
