// The frame of the dashboard: header, pages, and the connection to the coordinator node.
import { html, render, useEffect, useState } from '/dashboard/preact.js';
import { Cluster } from '/dashboard/cluster.js';
import { hasKeys } from '/dashboard/features.js';
import { Keys } from '/dashboard/keys.js';
import { Load } from '/dashboard/load.js';
import { Services } from '/dashboard/services.js';

// Each page shows the documents that the coordinator node sends under the same name, except for "Keys".
const pages = {
  cluster: { title: 'Cluster', view: Cluster }, load: { title: 'Load', view: Load }, services: { title: 'Services', view: Services },
};
if (hasKeys) {
  pages.keys = { title: 'Keys', view: Keys };
}

/** Returns the last document of a page, and whether it is up to date. */
function useDocument(page) {
  const [state, setState] = useState({});
  useEffect(() => {
    if (page === 'keys') {
      setState({ page, live: true, document: {} });
      return undefined;
    }
    const events = new EventSource(`/dashboard/${page}`); // Connects again by itself.
    events.onmessage = event => setState({ page, live: true, time: new Date(), document: JSON.parse(event.data) });
    events.onerror = async () => {
      setState(last => ({ ...last, live: false }));
      if (events.readyState === EventSource.CLOSED) { // The node has refused the user, and says why.
        const reply = await fetch(`/dashboard/${page}`);
        if (reply.ok) {
          location.reload(); // The user has logged in now.
        } else {
          setState({ page, problem: await reply.text() });
        }
      }
    };
    return () => events.close();
  }, [page]);
  return state.page === page ? state : {};
}

/** Returns the words after # in the address, such as ['cluster', '3']. So each view has an address of its own. */
function usePlace() {
  const read = () => location.hash.slice(1).split('/');
  const [place, setPlace] = useState(read);
  useEffect(() => {
    const changed = () => setPlace(read());
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  return place;
}

function App() {
  const [name, ...rest] = usePlace();
  const page = pages[name] ? name : 'cluster';
  const { live, time, document, problem } = useDocument(page);
  return html`
    <header>
      <img src="/dashboard/icon.svg" alt="" width="28" height="28" />
      <strong>RaftKV</strong>
      <nav>
        ${Object.entries(pages).map(([key, { title }]) => html`
          <a href="#${key}" aria-current=${key === page ? 'page' : null}>${title}</a>`)}
      </nav>
      <span class="link ${live ? 'ok' : time || problem ? 'bad' : 'faint'}" role="status">
        ${live ? 'live' : time ? `no connection since ${time.toLocaleTimeString()}` : problem ? 'refused' : 'connecting'}
      </span>
    </header>
    <main class=${live || problem ? '' : 'stale'}>
      ${problem && html`<h1 class="bad">${problem}</h1>`}
      ${document && html`<${pages[page].view} document=${document} time=${time} place=${rest} />`}
    </main>`;
}

render(html`<${App} />`, document.body);
