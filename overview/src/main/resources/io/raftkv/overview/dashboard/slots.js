// Shows what can make a range of hash slots slow: hot keys, big keys and slow commands.
import { html, useEffect, useState } from '/dashboard/preact.js';
import { Panel } from '/dashboard/panel.js';

const SLOTS_PER_ROW = 64;

/** Returns such as "2.8 MB". */
export function size(bytes) {
  const unit = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${(bytes / 1000 ** unit).toPrecision(3) * 1} ${['B', 'kB', 'MB', 'GB', 'TB'][unit]}`;
}

const parts = {
  hash: ['field', 'fields'], list: ['element', 'elements'], set: ['member', 'members'], zset: ['member', 'members'], stream: ['entry', 'entries'],
};

/** Returns such as "hash, 6,000 fields". */
const contents = ({ type, elements }) =>
  type in parts ? `${type}, ${elements.toLocaleString()} ${parts[type][elements === 1 ? 0 : 1]}` : type;

/** Adds the database to the details of a key of the plain port. */
const placed = (database, details) => [database === undefined ? '' : `plain port, database ${database}`, details].filter(Boolean).join('; ');

/** Returns the time of day, after the date if it is another day. */
function moment(seconds) {
  const date = new Date(seconds * 1000);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? date.toLocaleTimeString() : date.toLocaleString();
}

/** A list of keys or commands, each with a number and perhaps a second line. */
function Ranking({ title, none, rows }) {
  return html`
    <h3>${title}</h3>
    ${rows.length === 0
      ? html`<p class="faint">${none}</p>`
      : html`<ol class="ranking">${rows.map(({ name, number, details }) => html`
          <li><code title=${name}>${name}</code><span>${number}</span>${details && html`<small class="faint">${details}</small>`}</li>`)}
        </ol>`}`;
}

export function Slots({ row }) {
  const [state, setState] = useState({});
  useEffect(() => {
    let current = true;
    let retry;
    const read = async () => {
      const found = await fetch(`/dashboard/slots?row=${row}`)
        .then(async reply => reply.ok ? reply.json() : { error: await reply.text() })
        .catch(() => ({ error: 'The coordinator node does not reply.' }));
      if (current) {
        setState(found);
        retry = found.error && setTimeout(read, 3000); // During an election, for example.
      }
    };
    setState({});
    read();
    return () => { current = false; clearTimeout(retry); };
  }, [row]);
  const { error, shard, leader, others, hot, big, slow } = state;
  return html`
    <${Panel} title="Hash slots ${row * SLOTS_PER_ROW} to ${(row + 1) * SLOTS_PER_ROW - 1}" back="load">
      ${error ? html`<p class="bad">${error}</p>` : !leader && html`<p class="faint">Looking at the keys …</p>`}
      ${leader && html`
        <p>At the cluster port, they belong to <a class="open" href="#cluster/${shard}">shard ${shard}</a>, which ${leader} leads.
          ${others.length > 0 && ` Some of them belong to shard ${others.join(' and ')}.`}</p>
        <${Ranking} title="Hot keys" none="No key was used often in the last minute."
          rows=${hot.map(({ key, rate, database }) => ({ name: key, number: `${rate.toLocaleString()}/s`, details: placed(database) }))} />
        <${Ranking} title="Big keys" none="There are no keys."
          rows=${big.map(key => ({ name: key.key, number: size(key.bytes), details: placed(key.database, contents(key)) }))} />
        <${Ranking} title="Slow commands of the server" none="There are none."
          rows=${slow.map(({ time, micros, command }) => ({
            name: command, number: `${Math.round(micros / 1000).toLocaleString()} ms`, details: moment(time),
          }))} />`}
    <//>`;
}
