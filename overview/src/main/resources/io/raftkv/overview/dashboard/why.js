// Explains the state of one shard, in the words of `raftkv ctl explain`, and offers changes.
import { html, useEffect, useState } from '/dashboard/preact.js';
import { Change } from '/dashboard/change.js';
import { Panel } from '/dashboard/panel.js';

const touch = (one, other) =>
  one.ranges.some(([first, last]) => other.ranges.some(([from, to]) => from === last + 1 || first === to + 1));

export function Why({ shard, shards, servers }) {
  const [lines, setLines] = useState([]);
  const [action, setAction] = useState(null);
  const source = shards.find(other => other.migration && [other.number, other.migration.target].includes(shard.number));
  useEffect(() => { // Again whenever the state has changed.
    let current = true;
    fetch(`/dashboard/explain?shard=${shard.number}`)
      .then(reply => reply.ok ? reply.json() : ['The coordinator node cannot explain this shard now.'])
      .catch(() => ['The coordinator node does not reply.'])
      .then(text => current && setLines(text));
    return () => { current = false; };
  }, [shard.number, shard.group, shard.state, source?.state]);
  const groups = [...new Set(servers.map(server => server.group))].filter(group => group && group !== shard.group);
  const followers = Object.entries(shard.replicas).filter(([, { role, silent }]) => role === 'voter' && !silent);
  return html`
    <${Panel} title="Shard ${shard.number}" back="cluster">
      ${lines.map(line => line.startsWith('  ') ? html`<p class="item">${line.trim()}</p>` : html`<p>${line}</p>`)}
      <p class="faint">In a terminal: <code>raftkv ctl explain ${shard.number}</code></p>
      <div class="actions">
        ${groups.map(group => html`
          <button onClick=${() => setAction(`move?shard=${shard.number}&group=${group}`)}>Move to group ${group}</button>`)}
        ${source && html`
          <button onClick=${() => setAction(`cancel?shard=${shard.number}`)}>Cancel the ${source.migration.kind}</button>`}
        ${!source && shard.ranges.length > 0 && html`
          <button onClick=${() => setAction(`split?shard=${shard.number}`)}>Split</button>`}
        ${!source && shards.filter(other => touch(shard, other)).map(({ number }) => html`
          <button onClick=${() => setAction(`merge?shard=${shard.number}&into=${number}`)}>Merge into shard ${number}</button>`)}
        ${followers.map(([address]) => html`
          <button onClick=${() => setAction(`transfer?shard=${shard.number}&server=${encodeURIComponent(address)}`)}>
            Let ${address} lead</button>`)}
      </div>
      ${action && html`<${Change} action=${action} onClose=${() => setAction(null)} />`}
    <//>`;
}
