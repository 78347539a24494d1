// The page "Load": what the servers do, and a heat map of the hash slots over time.
import { html, useEffect, useRef } from '/dashboard/preact.js';
import { names } from '/dashboard/cluster.js';
import { Slots, size } from '/dashboard/slots.js';

const COLUMNS = 150;
const ROWS = 256;

const rate = number => Math.round(number).toLocaleString();
const percent = number => `${Math.round(100 * number)} %`;

function duration(seconds) {
  return seconds === 0 ? '' : seconds < 1e-3 ? `${Math.round(seconds * 1e6)} µs` : `${(seconds * 1e3).toPrecision(2) * 1} ms`;
}

/** Returns the cells of a row, empty ones for a server that does not reply. */
function values(server, onDisk) {
  const all = [
    rate(server.reads), duration(server.readMedian), duration(server.readP99),
    rate(server.writes), duration(server.writeMedian), duration(server.writeP99),
    duration(server.sync), percent(server.cpu), percent(server.memory / server.memoryMax), rate(server.clients),
    ...onDisk ? server.data === undefined ? ['', ''] : [size(server.data), percent(server.cacheHits)] : [],
  ];
  return server.memoryMax ? all : all.map(() => '');
}

function Servers({ servers }) {
  const name = names(servers);
  const onDisk = servers.some(server => server.data !== undefined);
  return html`
    <div class="grid">
      <table>
        <thead>
          <tr>
            <th class="text" scope="col">Server</th>
            <th class="number" scope="col">Reads/s</th><th class="number" scope="col">median</th><th class="number" scope="col">99 %</th>
            <th class="number" scope="col">Writes/s</th><th class="number" scope="col">median</th><th class="number" scope="col">99 %</th>
            <th class="number" scope="col" title="99 % of the syncs of the log took less">Disk sync</th>
            <th class="number" scope="col">CPU</th><th class="number" scope="col">Memory</th><th class="number" scope="col">Clients</th>
            ${onDisk && html`
              <th class="number" scope="col" title="What the shards on disk take there">On disk</th>
              <th class="number" scope="col" title="Pages of these shards that were found in memory">Cache hits</th>`}
          </tr>
        </thead>
        <tbody>
          ${servers.map(server => html`
            <tr key=${server.address}>
              <th class="text" scope="row" title=${server.address}>${name(server.address)}
                ${server.level !== 'OK' && html`<br /><span class="bad">${server.state}</span>`}</th>
              ${values(server, onDisk).map(value => html`<td class="number">${value}</td>`)}
            </tr>`)}
        </tbody>
      </table>
    </div>`;
}

/** Shows the accounts of the ledger that have a megabyte at some server, the largest first. */
function Heap({ servers }) {
  const name = names(servers);
  const known = servers.filter(server => Object.keys(server.accounts).length > 0);
  const most = account => Math.max(...known.map(server => server.accounts[account] ?? 0));
  const accounts = [...new Set(known.flatMap(server => Object.keys(server.accounts)))]
    .filter(account => most(account) >= 1 << 20).sort((a, b) => most(b) - most(a));
  return known.length > 0 && html`
    <h2>Heap by account</h2>
    <div class="grid">
      <table>
        <thead>
          <tr>
            <th class="text" scope="col">Server</th>
            <th class="number" scope="col" title="What the accounts can still borrow">free</th>
            ${accounts.map(account => html`<th class="number" scope="col">${account}</th>`)}
          </tr>
        </thead>
        <tbody>
          ${known.map(server => html`
            <tr key=${server.address}>
              <th class="text" scope="row" title=${server.address}>${name(server.address)}</th>
              <td class="number">${size(Math.max(0, server.freeHeap))}</td>
              ${accounts.map(account => html`<td class="number">${size(server.accounts[account] ?? 0)}</td>`)}
            </tr>`)}
        </tbody>
      </table>
    </div>`;
}

/** Draws a column for each document. A brighter cell means more bytes from clients. */
function HeatMap({ traffic, time }) {
  const canvas = useRef();
  const columns = useRef([]);
  useEffect(() => {
    if (traffic.length === 0) {
      return;
    }
    columns.current = [...columns.current, traffic].slice(-COLUMNS);
    const most = Math.max(1, ...columns.current.flat());
    const context = canvas.current.getContext('2d');
    context.clearRect(0, 0, COLUMNS, ROWS);
    context.fillStyle = getComputedStyle(canvas.current).color;
    columns.current.forEach((column, i) => column.forEach((bytes, row) => {
      if (bytes > 0) { // By the logarithm, so that the quieter slots are visible too.
        context.globalAlpha = 0.15 + 0.85 * Math.log1p(bytes) / Math.log1p(most);
        context.fillRect(COLUMNS - columns.current.length + i, row, 1, 1);
      }
    }));
  }, [time]);
  const open = event => {
    const box = canvas.current.getBoundingClientRect();
    location.hash = `load/${Math.min(ROWS - 1, Math.floor(ROWS * (event.clientY - box.top) / box.height))}`;
  };
  return html`
    <h2>Traffic by hash slot</h2>
    <div class="heat">
      <span class="faint">0</span><canvas ref=${canvas} width=${COLUMNS} height=${ROWS} onClick=${open}
        role="img" aria-label="Bytes that clients have sent, by hash slot and time" /><span class="faint">16383</span>
    </div>
    <p class="legend faint">The newest values are at the right. A click shows hot keys, big keys and slow commands of these slots.</p>`;
}

function Busiest({ traffic, seconds }) {
  const rows = traffic.map((bytes, row) => ({ bytes, row })).filter(({ bytes }) => bytes > 0);
  rows.sort((a, b) => b.bytes - a.bytes);
  return rows.length > 0 && html`
    <p>Busiest slots: ${rows.slice(0, 3).map(({ bytes, row }, i) => html`
      ${i ? ', ' : ''}<a class="open" href="#load/${row}">${row * 64} to ${row * 64 + 63}</a>
      <span class="faint"> (${rate(bytes / seconds / 1024)} KiB/s)</span>`)}</p>`;
}

export function Load({ document, time, place }) {
  const { seconds, servers, traffic } = document;
  const sum = name => servers.reduce((all, server) => all + server[name], 0);
  const row = place[0] ? Number(place[0]) : NaN;
  return html`
    <h1>${seconds === 0 ? 'Measuring …' : `${rate(sum('reads'))} reads and ${rate(sum('writes'))} writes per second`}</h1>
    <${Servers} servers=${servers} />
    <${Heap} servers=${servers} />
    <${HeatMap} traffic=${traffic} time=${time} />
    <${Busiest} traffic=${traffic} seconds=${seconds} />
    ${row >= 0 && row < ROWS && html`<${Slots} row=${row} />`}`;
}
