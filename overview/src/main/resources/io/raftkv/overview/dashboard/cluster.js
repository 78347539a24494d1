// The page "Cluster": one sentence, the moves, splits and merges, and a grid of shards and servers.
import { html, useState } from '/dashboard/preact.js';
import { Change } from '/dashboard/change.js';
import { Why } from '/dashboard/why.js';

const worst = levels => ['bad', 'warn'].find(level => levels.includes(level)) ?? 'ok';

/** Shortens addresses whose hosts are all the same. */
export function names(servers) {
  const hosts = new Set(servers.map(server => server.address.replace(/:\d+$/, '')));
  return address => hosts.size > 1 ? address : address.replace(/^.*(:\d+)$/, '$1');
}

function Coordinator({ node, coordinator }) {
  if (!coordinator.nodes) {
    return html`<p class="bad">The coordinator node ${node} does not reply.</p>`;
  }
  return html`
    <p class="faint">
      Coordinator: ${!coordinator.leader && html`<span class="bad">no leader, so nothing can be changed. </span>`}
      ${coordinator.waitingFor}
      ${coordinator.nodes.map(({ address, state }, i) => html`
        ${i ? ' · ' : ''}<span class="node ${state === 'unreachable' ? 'bad' : ''}">${address} ${state}</span>`)}
    </p>`;
}

function Moves({ shards }) {
  const moving = shards.filter(shard => shard.move !== null);
  return moving.length > 0 && html`
    <section aria-label="Moves">
      <h2>Moves</h2>
      ${moving.map(shard => html`
        <a class="move" key=${shard.number} href="#cluster/${shard.number}">
          <span>Shard ${shard.number} to group ${shard.group}</span>
          <progress value=${shard.move} />
          <span class="faint">${Math.floor(100 * shard.move)} %</span>
        </a>`)}
    </section>`;
}

function Migrations({ shards }) {
  const sources = shards.filter(shard => shard.migration);
  return sources.length > 0 && html`
    <section aria-label="Splits and merges">
      <h2>Splits and merges</h2>
      ${sources.map(({ number, migration: { kind, target, moved, total, waiting } }) => html`
        <a class="move" key=${number} href="#cluster/${number}">
          <span>Shard ${number} ${kind}s into shard ${target}</span>
          <progress value=${moved} max=${total} />
          <span class="faint">${moved.toLocaleString()} of ${total.toLocaleString()} slots${waiting && `; waiting: ${waiting}`}</span>
        </a>`)}
    </section>`;
}

function SlotCount({ ranges }) {
  const count = ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  return html`<td class="number" title=${ranges.map(range => range.join('-')).join(', ')}>${count.toLocaleString()}</td>`;
}

const words = {
  leader: 'leads', voter: 'follows', learner: 'receives the data', joining: 'joins', leaving: 'leaves', failed: 'has failed',
};

function Replica({ address, replica }) {
  if (!replica) {
    return html`<td></td>`;
  }
  const late = replica.lag > 1000 ? `, ${replica.lag.toLocaleString()} entries behind` : '';
  const text = `${address} ${replica.silent ? 'does not reply' : words[replica.role] + late}`;
  const kind = replica.silent ? 'silent' : replica.role;
  return html`<td><i class="replica ${kind} ${late && 'late'}" title=${text} role="img" aria-label=${text} /></td>`;
}

function Grid({ servers, shards, selected }) {
  const name = names(servers);
  const leadsOf = address => shards.filter(shard => shard.replicas[address]?.role === 'leader').length;
  const [action, setAction] = useState(null);
  return html`
    <div class="grid">
      <table>
        <thead>
          <tr>
            <th scope="col">Shard</th>
            <th scope="col" class="text">State</th>
            <th scope="col" class="number">Slots</th>
            <th scope="col" class="number">Keys</th>
            ${servers.map(({ address, group, zone, silent }) => html`
              <th scope="col" key=${address} class="server ${silent ? 'bad' : ''}" title=${silent ?? `${address} leads ${leadsOf(address)} shards`}>
                <small class="faint">${group ? `group ${group}` : 'no group'}${zone && ` · ${zone}`}</small>
                <button class="plain" onClick=${() => setAction(`drain?server=${encodeURIComponent(address)}`)}
                  title="Take this server out of its group">${name(address)}</button>
              </th>`)}
          </tr>
        </thead>
        <tbody>
          ${shards.map(shard => html`
            <tr key=${shard.number} class=${shard.number === selected ? 'selected' : ''}>
              <th scope="row"><a href="#cluster/${shard.number}">${shard.number}</a></th>
              <td class="text"><a class=${shard.level} href="#cluster/${shard.number}">${shard.state}</a></td>
              <${SlotCount} ranges=${shard.ranges} />
              <td class="number">${shard.keys?.toLocaleString()}</td>
              ${servers.map(({ address }) => html`
                <${Replica} key=${address} address=${address} replica=${shard.replicas[address]} />`)}
            </tr>`)}
        </tbody>
      </table>
    </div>
    ${action && html`<${Change} action=${action} onClose=${() => setAction(null)} />`}
    <p class="legend faint">
      <i class="replica leader" /> leader <i class="replica voter" /> follower <i class="replica learner" /> receives the data
      <i class="replica voter late" /> behind <i class="replica silent" /> no reply
    </p>`;
}

export function Cluster({ document, place }) {
  const { sentence, survival, servers, shards, coordinator, node } = document;
  const level = worst([...shards.map(shard => shard.level), ...servers.map(server => server.silent ? 'warn' : 'ok')]);
  const selected = place[0] ? Number(place[0]) : null;
  // Shards in trouble come first.
  const order = { bad: 0, warn: 1, ok: 2 };
  const sorted = [...shards].sort((a, b) => order[a.level] - order[b.level] || a.number - b.number);
  return html`
    <h1 class=${level}>${sentence}</h1>
    ${survival && html`<p id="survival" class=${survival.level === 'ok' ? 'faint' : survival.level}>${survival.text}</p>`}
    <${Coordinator} node=${node} coordinator=${coordinator} />
    <${Moves} shards=${shards} />
    <${Migrations} shards=${shards} />
    ${shards.length > 0 && html`<${Grid} servers=${servers} shards=${sorted} selected=${selected} />`}
    ${selected !== null && shards[selected] && html`<${Why} shard=${shards[selected]} shards=${shards} servers=${servers} />`}`;
}
