// The page "Keys": finds keys, shows their values, and executes commands. It is off by default.
import { html, useEffect, useState } from '/dashboard/preact.js';

/** Sends a command to a database of the plain port, or with '' to the cluster port. Returns { value } or { error }. */
async function run(database, ...words) {
  try {
    const query = words.map(word => `word=${encodeURIComponent(word)}`).join('&') + (database && `&database=${database}`);
    const reply = await fetch(`/dashboard/command?${query}`, { method: 'POST', headers: { 'x-raftkv': 'command' } });
    return reply.ok ? reply.json() : { error: await reply.text() };
  } catch {
    return { error: 'The coordinator node does not reply.' };
  }
}

/** Returns the first elements of a value, whatever its type is. */
const readers = {
  string: (database, key) => run(database, 'GET', key),
  hash: (database, key) => run(database, 'HSCAN', key, 0, 'COUNT', 100),
  list: (database, key) => run(database, 'LRANGE', key, 0, 99),
  set: (database, key) => run(database, 'SSCAN', key, 0, 'COUNT', 100),
  zset: (database, key) => run(database, 'ZRANGE', key, 0, 99, 'WITHSCORES'),
  stream: (database, key) => run(database, 'XRANGE', key, '-', '+', 'COUNT', 20),
};

/** Splits a line into words. Quotes keep blanks in a word. */
const split = line => [...line.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)].map(([, a, b, c]) => a ?? b ?? c);

function Value({ value }) {
  return Array.isArray(value)
    ? html`<ol>${value.map(item => html`<li><${Value} value=${item} /></li>`)}</ol>`
    : html`<code>${value === null ? '(nil)' : String(value)}</code>`;
}

const Result = ({ error, value }) => error
  ? html`<p class="bad">${error}</p>`
  : value !== undefined && html`<div class="value"><${Value} value=${value} /></div>`;

async function read(database, key) {
  const [{ value: type }, { value: ttl }] = await Promise.all([run(database, 'TYPE', key), run(database, 'PTTL', key)]);
  return { type, ttl, result: await (readers[type]?.(database, key) ?? { error: 'The key does not exist any more.' }) };
}

function Key({ database, name }) {
  const [{ type, ttl, result }, setState] = useState({});
  useEffect(() => { read(database, name).then(setState); }, [name]);
  return html`
    <h2>${name}</h2>
    ${type && html`<p class="faint">${type}, ${ttl < 0 ? 'without expiry' : `expires in ${Math.ceil(ttl / 1000)} s`}</p>`}
    ${result && html`<${Result} ...${result} />`}`;
}

export function Keys() {
  const [database, setDatabase] = useState('');
  const [keys, setKeys] = useState([]);
  const [selected, setSelected] = useState(null);
  const [result, setResult] = useState({});
  const find = async event => {
    event.preventDefault();
    const pattern = event.target.elements.pattern.value || '*';
    let found = [];
    let cursor = '0';
    do { // Until there are enough keys, or no more.
      const { value, error } = await run(database, database ? 'SCAN' : 'RKV.SCAN', cursor, 'MATCH', pattern, 'COUNT', 1000);
      if (error) {
        setResult({ error });
        return;
      }
      cursor = value[0];
      found = [...found, ...value[1]];
    } while (cursor !== '0' && found.length < 200);
    setKeys(found);
    setResult(found.length ? {} : { error: `There are no such keys ${database ? `in database ${database}` : 'at the cluster port'}.` });
  };
  const execute = async event => {
    event.preventDefault();
    setResult(await run(database, ...split(event.target.elements.command.value)));
  };
  const choose = event => {
    setDatabase(event.target.value);
    setKeys([]);
    setSelected(null);
    setResult({});
  };
  return html`
    <h1>Keys</h1>
    <p><select name="database" aria-label="Port and database" onChange=${choose}>
      <option value="">Cluster port</option>
      ${Array.from({ length: 16 }, (_, number) => html`<option value=${String(number)}>Plain port, database ${number}</option>`)}
    </select> <span class="faint">The two ports have separate keys.</span></p>
    <form class="line" onSubmit=${find}>
      <input name="pattern" placeholder="Pattern, such as user:*" aria-label="Pattern" /><button>Find</button>
    </form>
    <form class="line" onSubmit=${execute}>
      <input name="command" placeholder="Command, such as SET a 1" aria-label="Command" required /><button>Execute</button>
    </form>
    <${Result} ...${result} />
    <div class="columns">
      <div>${keys.map(key => html`<button class="plain key" onClick=${() => setSelected(key)}>${key}</button>`)}</div>
      <div>${selected !== null && html`<${Key} key=${selected} database=${database} name=${selected} />`}</div>
    </div>`;
}
