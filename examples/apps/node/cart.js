// A web shop with express-session and connect-redis, and users who fill their carts while a leader is killed.
import assert from "node:assert/strict"
import { setTimeout as sleep } from "node:timers/promises"
import { promisify } from "node:util"
import { RedisStore } from "connect-redis"
import express from "express"
import session from "express-session"
import { createCluster } from "redis"

const client = createCluster({
  rootNodes: process.env.NODES.split(",").map((node) => ({ url: `redis://${node}` })),
  commandOptions: { timeout: 3000 }, // A command for a lost server waits that long.
  topologyRefreshOnReconnectionAttemptStrategy: 1000, // After an election; the default is 5 s.
})
client.on("error", () => {}) // Without a listener, a lost connection ends the process.
await client.connect()
const store = new RedisStore({ client })

/** Repeats an action until it succeeds. */
async function eventually(action) {
  for (const end = Date.now() + 30_000; ; await sleep(20)) {
    try {
      return await action()
    } catch (error) {
      if (Date.now() > end) throw error
    }
  }
}

const app = express().set("env", "test") // Prints no errors, which the users see.
app.use(session({ store, secret: "secret", resave: false, saveUninitialized: false }))
app.post("/cart/:item", (request, response, next) => {
  const items = (request.session.items ??= [])
  if (!items.includes(request.params.item)) items.push(request.params.item)
  // Only this call reports an error: express-session replies 200 even if it cannot save.
  request.session.save((error) => (error ? next(error) : response.json(items)))
})
app.post("/login", async (request, response) => {
  // The user cannot repeat this request: the old session may be gone, and its items with it.
  const items = request.session.items
  await eventually(() => promisify(request.session.regenerate).call(request.session))
  request.session.items = items
  await eventually(() => promisify(request.session.save).call(request.session))
  response.json(items)
})
app.post("/idle/:seconds", (request, response, next) => {
  request.session.cookie.maxAge = request.params.seconds * 1000
  request.session.save((error) => (error ? next(error) : response.json(null)))
})
app.get("/cart", (request, response) => response.json(request.session.items ?? []))
const server = app.listen(0, "127.0.0.1")
await new Promise((resolve) => server.once("listening", resolve))

/** A user, who repeats a request that fails. */
class Browser {
  cookie = ""

  send(method, path) {
    return eventually(async () => {
      const response = await fetch(`http://127.0.0.1:${server.address().port}${path}`, {
        method,
        headers: { cookie: this.cookie },
      })
      const text = await response.text()
      assert(response.ok, text)
      this.cookie = response.headers.getSetCookie()[0]?.split(";")[0] ?? this.cookie
      return JSON.parse(text)
    })
  }

  /** The cookie is `connect.sid=s:ID.SIGNATURE`. */
  get key() {
    return store.prefix + /s:([^.]+)/.exec(decodeURIComponent(this.cookie))[1]
  }
}

const browsers = Array.from({ length: 20 }, () => new Browser())
const expected = []
for (let round = 0; round < 6; round++) {
  if (round === 2) assert((await fetch(`${process.env.KILL_LEADER_OF}sess:`)).ok)
  expected.push(`item-${round}`)
  for (const browser of browsers) {
    assert.deepEqual(await browser.send("POST", `/cart/item-${round}`), expected)
  }
}
for (const browser of browsers) {
  const before = browser.cookie
  await browser.send("POST", "/login")
  assert.notEqual(browser.cookie, before)
  assert.deepEqual(await browser.send("GET", "/cart"), expected)
}
// The store scans each server. It misses a shard that changes its leader meanwhile, and fails at a server that is down.
await eventually(async () => assert.equal(await store.length(), browsers.length))

await browsers[0].send("POST", "/idle/1")
await eventually(async () => assert.equal(await client.exists(browsers[0].key), 0))
assert.deepEqual(await browsers[0].send("GET", "/cart"), [])

process.exit() // Closes all connections. With a server down, closing them one by one does not always end.
