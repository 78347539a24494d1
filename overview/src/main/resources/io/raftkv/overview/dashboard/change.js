// Asks before a change: the server says what will happen.
import { html, useEffect, useRef, useState } from '/dashboard/preact.js';

/** @param action such as 'move?shard=3&group=2'; null: none */
export function Change({ action, onClose }) {
  const [{ effects, problem, done }, setState] = useState({});
  const dialog = useRef();
  const send = async options => {
    try {
      const reply = await fetch(`/dashboard/${action}`, options);
      setState(reply.ok
        ? { ...await reply.json(), done: options.method === 'POST' }
        : { problem: await reply.text() });
    } catch {
      setState({ problem: 'The coordinator node does not reply.' });
    }
  };
  useEffect(() => {
    dialog.current.showModal();
    send({ method: 'GET' });
  }, [action]);
  const change = () => send({ method: 'POST', headers: { 'x-raftkv': 'change' } });
  return html`
    <dialog ref=${dialog} onClose=${onClose}>
      ${problem && html`<p class="bad">${problem}</p>`}
      ${effects?.map(effect => html`<p>${effect}</p>`)}
      <form method="dialog">
        <button>${done || problem ? 'Close' : 'Cancel'}</button>
        ${effects && !done && html`<button type="button" class="main" onClick=${change}>Go ahead</button>`}
      </form>
    </dialog>`;
}
