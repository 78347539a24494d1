// A panel at the right edge, which ESC closes.
import { html, useEffect, useRef } from '/dashboard/preact.js';

/** @param back the address without the panel, such as 'cluster' */
export function Panel({ title, back, children }) {
  const panel = useRef();
  const close = () => { location.hash = back; };
  useEffect(() => { panel.current.focus(); }, [title]);
  useEffect(() => {
    const key = event => event.key === 'Escape' && close();
    addEventListener('keydown', key);
    return () => removeEventListener('keydown', key);
  }, [back]);
  return html`
    <aside ref=${panel} tabindex="-1" aria-label=${title}>
      <button class="close" onClick=${close} aria-label="Close">×</button>
      <h2>${title}</h2>
      ${children}
    </aside>`;
}
