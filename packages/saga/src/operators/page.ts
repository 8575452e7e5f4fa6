/**
 * The operator page: one self-contained HTML string that needs no build step. Saga data is always
 * inserted as text, never as HTML.
 */
const STYLE = `
:root {
  color-scheme: light dark;
  --line: #8884;
  --ended: #3c9a5f;
  --failed: #d9822b;
  --undone: #8a8f98;
  --waiting: #c9a227;
  --parked: #cf3f3f;
  --accent: #3b6fd4;
}
* {
  box-sizing: border-box;
}
body {
  font:
    15px / 1.5 system-ui,
    sans-serif;
  margin: 0 auto;
  max-width: 70rem;
  padding: 1rem;
}
header {
  display: flex;
  gap: 1rem;
  align-items: baseline;
  flex-wrap: wrap;
}
h1 {
  font-size: 1.3rem;
  margin: 0;
}
h2 {
  font-size: 1.1rem;
  margin: 0 0 0.3rem;
  overflow-wrap: anywhere;
}
button,
input {
  font: inherit;
  padding: 0.25rem 0.7rem;
  border: 1px solid var(--line);
  border-radius: 0.4rem;
  background: none;
  color: inherit;
}
button {
  cursor: pointer;
}
button:hover {
  border-color: var(--accent);
}
button[aria-pressed="true"] {
  background: var(--accent);
  border-color: var(--accent);
  color: #fff;
}
nav {
  display: flex;
  gap: 0.3rem;
  flex-wrap: wrap;
}
main {
  display: grid;
  grid-template-columns: minmax(14rem, 1fr) 2.2fr;
  gap: 1.5rem;
  margin-top: 1rem;
}
@media (max-width: 45rem) {
  main {
    grid-template-columns: 1fr;
  }
}
ul {
  list-style: none;
  margin: 0;
  padding: 0;
}
#sagas button {
  display: flex;
  justify-content: space-between;
  gap: 1rem;
  width: 100%;
  border: 0;
  border-bottom: 1px solid var(--line);
  border-radius: 0;
  text-align: left;
}
#sagas button:hover,
#sagas [aria-current] {
  background: #8882;
}
#sagas b {
  font-weight: 500;
  overflow-wrap: anywhere;
}
small,
.quiet {
  opacity: 0.7;
}
.lane {
  display: grid;
  grid-template-columns: 10rem 1fr;
  gap: 0.7rem;
  align-items: center;
  margin: 0.3rem 0;
}
.lane span {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
}
.track {
  position: relative;
  height: 1.3rem;
  background: #8881;
  border-radius: 0.3rem;
}
.bar {
  position: absolute;
  top: 0;
  bottom: 0;
  min-width: 0.4rem;
  border-radius: 0.3rem;
  background: var(--undone);
}
.ended,
.received,
.woke,
.chosen,
.skipped {
  background: var(--ended);
}
.failed {
  background: var(--failed);
}
.waiting {
  background: var(--waiting);
}
.parked {
  background: var(--parked);
}
.problem {
  border-left: 0.3rem solid var(--parked);
  padding: 0.2rem 0.7rem;
  margin: 0.7rem 0;
}
details {
  margin-top: 1rem;
}
pre {
  overflow: auto;
  font-size: 0.85em;
  margin: 0.3rem 0;
}
#actions {
  display: flex;
  gap: 0.5rem;
  flex-wrap: wrap;
  margin: 0.7rem 0;
}
#trouble {
  color: var(--parked);
}`;

const SCRIPT = `
const STATES = {
  parked: 'parked',
  ready: 'running',
  asleep: 'asleep',
  waiting: 'waiting',
  ended: 'ended',
};
const at = (id) => document.getElementById(id);
const make = (name, properties = {}, ...children) => {
  const element = Object.assign(document.createElement(name), properties);
  element.append(...children);
  return element;
};
const drawn = {};
/** Re-renders only changed sections, to preserve pending clicks and text selections. */
const draw = (id, from, children) => {
  const text = JSON.stringify(from);
  if (drawn[id] === text) return;
  drawn[id] = text;
  at(id).replaceChildren(...children());
};
const time = (ms) => new Date(ms).toLocaleString();
const span = (ms) =>
  ms < 1000
    ? Math.round(ms) + ' ms'
    : ms < 120000
      ? (ms / 1000).toFixed(1) + ' s'
      : ms < 7200000
        ? Math.round(ms / 60000) + ' min'
        : Math.round(ms / 3600000) + ' h';
let token = sessionStorage.token ?? '';
if (location.hash.length > 1) {
  token = location.hash.slice(1);
  try {
    token = decodeURIComponent(token);
  } catch {} // a token with a literal percent sign is used unchanged
  sessionStorage.token = token;
  history.replaceState(null, '', location.pathname + location.search);
}
let state = 'parked';
let chosen;

async function call(what, more) {
  const response = await fetch('', {
    method: 'POST',
    body: JSON.stringify({ do: what, ...more }),
    headers: { authorization: 'Bearer ' + token },
  });
  at('login').hidden = response.status !== 401;
  const { result, error } = await response.json();
  if (error) throw new Error(error);
  return result;
}

async function show() {
  draw('states', state, () =>
    Object.keys(STATES).map((name) => {
      const button = make('button', {
        textContent: STATES[name],
        onclick: () => {
          state = name;
          refresh();
        },
      });
      button.setAttribute('aria-pressed', name === state);
      return button;
    }),
  );
  const sagas = await call('list', { state, limit: 200 });
  draw('sagas', [sagas, chosen], () =>
    sagas.map(({ id, atMs }) => {
      const when = atMs > 0 ? time(atMs) : '';
      const button = make(
        'button',
        {
          onclick: () => {
            chosen = id;
            refresh();
          },
        },
        make('b', { textContent: id }),
        make('small', { textContent: when }),
      );
      if (id === chosen) button.setAttribute('aria-current', 'true');
      return make('li', {}, button);
    }),
  );
  at('none').hidden = sagas.length > 0;
  if (chosen !== undefined) await showOne(chosen);
}

/** Cached state of the selected saga. Its history is fetched incrementally. */
let known = {};
async function showOne(id) {
  if (known.id !== id) known = { id, events: [] };
  const { events } = known;
  const last = () => events.at(-1)?.number ?? 0;
  const seen = last();
  try {
    const news = await call('history', { id, seen });
    const status = news.length > 0 || !known.status ? await call('show', { id }) : known.status;
    // A concurrent refresh has superseded this one.
    if (known.events !== events || last() !== seen) return;
    for (const event of news) {
      // A new round replaces the earlier history.
      if (event.type === 'started') events.length = 0;
      events.push(event);
    }
    known.status = status;
  } catch (error) {
    known = {};
    throw error;
  }
  const { saga, version, round, ending, cause, parked, input, results } = known.status;
  const { state, startedAtMs } = known.status;
  const lasted = span((ending ? events.at(-1).recordedAt : Date.now()) - startedAtMs);
  draw('title', id, () => [id]);
  at('state').textContent =
    saga +
    ', version ' +
    version +
    (round > 1 ? ', round ' + round : '') +
    ': ' +
    (ending ?? STATES[state]) +
    ', began ' +
    time(startedAtMs) +
    ', ' +
    lasted +
    (cause ? '. ' + cause.message : '');
  draw('lanes', [id, last(), parked], () => lanes(events, parked));
  draw('problems', [id, parked], () =>
    parked.map(({ step, error }) =>
      make(
        'div',
        { className: 'problem' },
        make('strong', { textContent: step || 'the whole saga' }),
        ': ' + error.message + ' ',
        step
          ? action(
              'Mark as done',
              'skip',
              { id, step },
              'Result of the step, as JSON:',
              'result',
            )
          : '',
      ),
    ),
  );
  draw('actions', [id, ending, parked.length > 0], () =>
    ending
      ? []
      : parked.length > 0
        ? [
            action('Retry', 'retry', { id }),
            action('Compensate', 'compensate', { id }, 'Reason:', 'reason'),
            action('Abandon', 'giveUp', { id }, 'Nothing will be compensated. Reason:', 'reason'),
          ]
        : [action('Cancel', 'cancel', { id }, 'The saga will be compensated. Reason:', 'reason')],
  );
  draw('data', [input, results], () => [JSON.stringify({ input, results }, null, 2)]);
  draw('events', [id, last()], () => [events.map((event) => JSON.stringify(event)).join('\\n')]);
  at('one').hidden = false;
}

/** One timeline row per step, with a bar from the previous event to each of its own. */
function lanes(events, parked) {
  const first = events[0].recordedAt;
  const all = Math.max(1, events.at(-1).recordedAt - first);
  const rows = new Map();
  let before = first;
  for (const { type, step, verdict, recordedAt, error } of events) {
    if (step) {
      if (!rows.has(step)) rows.set(step, make('div', { className: 'track' }));
      const bar = make('div', {
        className: 'bar ' + (verdict === 'park' ? 'parked' : type),
        title: type + ' after ' + span(recordedAt - before) + (error ? ': ' + error.message : ''),
      });
      bar.style.left = (98 * (before - first)) / all + '%';
      bar.style.width = (98 * (recordedAt - before)) / all + '%';
      rows.get(step).append(bar);
    }
    before = recordedAt;
  }
  for (const { step } of parked)
    if (step && !rows.has(step)) rows.set(step, make('div', { className: 'track' }));
  return [...rows].map(([step, track]) =>
    make('div', { className: 'lane' }, make('span', { textContent: step, title: step }), track),
  );
}

function action(label, what, more, question, field) {
  return make('button', {
    textContent: label,
    onclick: async () => {
      const given = {};
      if (question) {
        const answer = prompt(question);
        if (answer === null) return;
        try {
          if (answer !== '') given[field] = field === 'result' ? JSON.parse(answer) : answer;
        } catch {
          return tell(new Error('invalid JSON; a string needs quotes'));
        }
      }
      await call(what, { ...more, ...given }).then(refresh, tell);
    },
  });
}

const tell = (error) => {
  at('trouble').textContent = error.message;
};
const refresh = () =>
  show().then(() => {
    at('trouble').textContent = '';
  }, tell);
at('login').onsubmit = (event) => {
  event.preventDefault();
  token = sessionStorage.token = at('token').value;
  refresh();
};
(async () => {
  for (;;) {
    if (!document.hidden) await refresh();
    await new Promise((resolve) => setTimeout(resolve, 2000));
  }
})();`;

export const PAGE: string = `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>Sagas</title><link rel="icon" href="data:,">
<style>${STYLE}</style>
<header><h1>Sagas</h1><nav id="states"></nav><span id="trouble" role="status"></span></header>
<form id="login" hidden><p>Operator token:
<input id="token" type="password" autocomplete="off"> <button>Enter</button></p></form>
<main><section><ul id="sagas"></ul><p id="none" class="quiet" hidden>None.</p></section>
<section id="one" hidden><h2 id="title"></h2><div id="state" class="quiet"></div>
<div id="problems"></div><div id="actions"></div><div id="lanes"></div>
<details><summary>Input and results</summary><pre id="data"></pre></details>
<details><summary>History</summary><pre id="events"></pre></details></section>
</main>
<script type="module">${SCRIPT}</script></html>
`;
