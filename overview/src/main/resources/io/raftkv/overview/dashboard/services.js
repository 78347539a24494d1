// Shows the services of the coordinator, and the members, leaders, locks and slots of one of them.
import { html, useEffect, useState } from '/dashboard/preact.js';
import { Panel } from '/dashboard/panel.js';

/** @typedef {{name: string, label: string, token: number, session: string}} Holder */
/** @typedef {{index: number, text: string, version: number, owner?: string}} Slot */
/** @typedef {{name: string, number?: string, details?: string}} Row */
/** @typedef {{members?: string[], locks?: Holder[], slots?: Slot[], error?: string}} Details */
/**
 * @typedef {{name: string, sessions: number, memberCount: number, slotCount: number, lockCount: number, waiting: number,
 *   leaderCount: number, leaders: Holder[]}} Service
 */

/** @param {Holder} holder @returns {Row} */
const holderRow = ({ name, label, token }) =>
  ({ name: name || 'by epoch', number: label, details: `${name ? 'token' : 'epoch'} ${token}` });

/** @param {Slot} slot @returns {Row} */
const slotRow = ({ index, text, version, owner }) =>
  ({ name: text, number: `slot ${index}`, details: `version ${version}${owner ? `, ends with session ${owner}` : ''}` });

/** @param {{title: string, count: number, rows: Row[]}} props the first rows of a list, and the number of all */
function Items({ title, count, rows }) {
  return html`
    <h3>${title}</h3>
    ${rows.length === 0 && html`<p class="faint">There are none.</p>`}
    <ol class="ranking">${rows.map(({ name, number, details }) => html`
      <li><code title=${name}>${name}</code><span>${number}</span>${details && html`<small class="faint">${details}</small>`}</li>`)}
    </ol>
    ${count > rows.length && html`<p class="faint">The first ${rows.length} of ${count.toLocaleString()}. ctl services shows all.</p>`}`;
}

/** @param {{service: Service, time: Date}} props is read again with each document of the page */
function ServicePanel({ service, time }) {
  const [details, setDetails] = useState({});
  useEffect(() => {
    let current = true;
    fetch(`/dashboard/service?name=${encodeURIComponent(service.name)}`)
      .then(async reply => reply.ok ? reply.json() : { error: await reply.text() })
      .catch(() => ({ error: 'The coordinator node does not reply.' }))
      .then(found => current && setDetails(found));
    return () => { current = false; };
  }, [time]);
  const { error, members, locks = [], slots = [] } = /** @type {Details} */ (details);
  return html`
    <${Panel} title="Service ${service.name}" back="services">
      ${error && html`<p class="bad">${error}</p>`}
      ${members && html`
        <${Items} title="Leaders" count=${service.leaderCount} rows=${service.leaders.map(holderRow)} />
        <${Items} title="Members" count=${service.memberCount} rows=${members.map(name => ({ name }))} />
        <${Items} title="Locks" count=${service.lockCount} rows=${locks.map(holderRow)} />
        <${Items} title="Slots" count=${service.slotCount} rows=${slots.map(slotRow)} />`}
    <//>`;
}

/** @param {Service} service */
function leadersOf({ leaders, leaderCount }) {
  const shown = leaders.slice(0, 3).map(({ name, label }) => `${name || 'by epoch'}: ${label}`);
  return [...shown, ...leaderCount > shown.length ? [`${leaderCount - shown.length} more`] : []].join('; ');
}

/** @param {{document: {services?: Service[], error?: string}, time: Date, place: string[]}} props */
export function Services({ document: { services = [], error }, time, place }) {
  if (error) {
    return html`<h1 class="bad">${error}</h1>`;
  }
  const open = services.find(({ name }) => name === place[0]);
  return html`
    <h1>${services.length === 1 ? '1 service' : `${services.length} services`}</h1>
    <div class="grid">
      <table>
        <thead>
          <tr>
            <th scope="col">Service</th>
            ${['Sessions', 'Members', 'Slots', 'Locks', 'Waiting'].map(title => html`<th scope="col" class="number">${title}</th>`)}
            <th scope="col" class="text">Leaders</th>
          </tr>
        </thead>
        <tbody>
          ${services.map(service => html`
            <tr class=${service === open ? 'selected' : ''}>
              <th scope="row"><a class="open" href="#services/${service.name}">${service.name}</a></th>
              ${[service.sessions, service.memberCount, service.slotCount, service.lockCount, service.waiting].map(count => html`
                <td class="number">${count.toLocaleString()}</td>`)}
              <td class="text">${leadersOf(service)}</td>
            </tr>`)}
        </tbody>
      </table>
    </div>
    ${open && html`<${ServicePanel} key=${open.name} service=${open} time=${time} />`}`;
}
