/**
 * The dashboard's page. It has no external resources, and builds every element with `el`, which
 * adds strings as text nodes, so stored names and data are never parsed as HTML.
 */
const STYLE = `
:root { color-scheme: light dark; --line: #8884; --muted: #777; --accent: #2563eb; --bad: #dc2626 }
body { font: 14px/1.45 system-ui, sans-serif; max-width: 1100px; margin: 0 auto; padding: 16px 24px }
h1 { font-size: 20px } h2 { font-size: 15px; margin: 28px 0 6px; overflow-wrap: anywhere }
section { overflow-x: auto }
table { width: 100%; border-collapse: collapse }
th, td { text-align: left; vertical-align: top; padding: 6px 8px; border-bottom: 1px solid var(--line) }
th, .muted { color: var(--muted); font-weight: 500 }
td { unicode-bidi: isolate; font-variant-numeric: tabular-nums }
td:last-child:has(button) { text-align: right; white-space: nowrap }
code { display: block; max-height: 7em; overflow: auto; overflow-wrap: anywhere; font-size: 12px }
button, input { font: inherit; padding: 2px 10px; border: 1px solid var(--line); border-radius: 5px }
button { background: none; cursor: pointer; margin-left: 4px }
button.count { border: 0; margin: 0 0 0 -10px; color: var(--accent) }
button[aria-pressed=true] { background: var(--accent); color: #fff }
.bad, button.bad:not([aria-pressed=true]) { color: var(--bad) }
#search { display: flex; flex-wrap: wrap; gap: 6px; margin: 8px 0 } #search input { flex: 0 1 320px; min-width: 0 }
summary { cursor: pointer; color: var(--muted); font-size: 12px } details code { white-space: pre-wrap; max-height: 14em }
#problem { position: sticky; top: 0; background: Canvas }`;

const SCRIPT = `
const STATES = ['waiting', 'delayed', 'leased', 'dead', 'completed'];
const ACTIONS = {
  waiting: ['cancel'], delayed: ['promote', 'cancel'], leased: ['cancel'],
  dead: ['retry', 'discard'], completed: [],
};
const byId = (id) => document.getElementById(id);
let token = sessionStorage.getItem('ds-broker-token') ?? '';
let selection;
let turn = 0;
let drawn = '';
let refusal = '';
const openStacks = new Set();

function el(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children.filter((child) => child !== undefined));
  return element;
}

function section(id, title, columns, rows, empty, ...more) {
  const head = el('tr', {}, ...columns.map((name) => el('th', {}, name)));
  const body = rows.map((row) => el('tr', {}, ...row.map((cell) => el('td', {}, ...[cell].flat()))));
  const table = rows.length > 0 ? el('table', {}, head, ...body) : el('p', { className: 'muted' }, empty);
  return el('section', { id }, el('h2', {}, title), table, ...more);
}

const number = (value) => value.toLocaleString('en-US');
const time = (ms) => new Date(ms).toLocaleString();
const code = (text, className = '') => text && el('code', { className }, text);

async function call(body) {
  const headers = { 'content-type': 'application/json', authorization: 'Bearer ' + token };
  const response = await fetch(location.origin + location.pathname, { method: 'POST', headers, body: JSON.stringify(body) });
  byId('login').hidden = response.status !== 401;
  const answer = await response.json();
  if (response.ok) return answer;
  throw new Error(response.status === 401 && token === '' ? 'Enter the token.' : answer.error);
}

function retryAllButton() {
  const { queue, search } = selection;
  const onclick = async () => {
    if (!confirm('Retry all ' + (search ? 'matching ' : '') + 'dead letters of ' + queue + '?')) return;
    refusal = await call({ call: 'retryAll', queue, search }).then(() => '', (error) => error.message);
    await refresh();
  };
  return el('button', { type: 'button', onclick }, search ? 'Retry all matching' : 'Retry all');
}

// One element for all redraws, so that they keep what is being typed.
const searchBox = el('input', { type: 'search', placeholder: 'Id, key, data or error', ariaLabel: 'Search jobs' });

function searchForm(hasJobs) {
  const { queue, state } = selection;
  const onsubmit = (event) => {
    event.preventDefault();
    select({ queue, state, search: searchBox.value.trim() });
  };
  return el('form', { id: 'search', onsubmit }, searchBox, el('button', {}, 'Search'),
    state === 'dead' && hasJobs ? retryAllButton() : undefined);
}

function stackOf({ id, stack }) {
  const ontoggle = ({ target }) => openStacks[target.open ? 'add' : 'delete'](id);
  return stack && el('details', { open: openStacks.has(id), ontoggle }, el('summary', {}, 'Stack'), code(stack));
}

function timesOf({ addedAtMs, startedAtMs, finishedAtMs }) {
  return Object.entries({ added: addedAtMs, started: startedAtMs, finished: finishedAtMs })
    .map(([name, ms]) => ms === undefined ? undefined : code(name + ' ' + time(ms), 'muted'));
}

function action(name, target) {
  const onclick = async () => {
    const isFinal = name === 'cancel' || name === 'discard';
    if (isFinal && !confirm('Really ' + name + ' job ' + target.id + '?')) return;
    refusal = await call({ call: name, ...target }).then(() => '', (error) => error.message);
    await refresh();
  };
  return el('button', { onclick }, name[0].toUpperCase() + name.slice(1));
}

function select(next) {
  selection = next;
  searchBox.value = next.search ?? '';
  refusal = '';
  return refresh();
}

function queueRow({ name: queue, counts, isPaused, error }) {
  if (error !== undefined) return [[queue, code(error, 'bad')], '', '', '', '', '', ''];
  const count = (state) => el('button', {
    className: state === 'dead' && counts.dead > 0 ? 'count bad' : 'count',
    title: 'Show ' + state + ' jobs',
    ariaPressed: String(selection?.queue === queue && selection.state === state),
    onclick: () => select({ queue, state }),
  }, number(counts[state]));
  const paused = isPaused ? el('span', { className: 'bad' }, ' (paused)') : undefined;
  return [[queue, paused], ...STATES.map(count), action(isPaused ? 'resume' : 'pause', { queue })];
}

function jobsSection({ jobs, next }) {
  const { queue, state, after, search } = selection;
  const rows = jobs.map((job) => [
    [code(job.id), code(job.key && 'key ' + job.key, 'muted')],
    code(job.data),
    number(job.attempts),
    timesOf(job),
    [
      job.state === state ? undefined : job.state,
      code(job.lastError, 'bad'), stackOf(job), code(job.progress), code(job.result),
      job.dueAtMs && 'due ' + time(job.dueAtMs), job.isCancelled ? 'cancelling' : undefined,
    ],
    job.isCancelled ? '' : ACTIONS[job.state].map((name) => action(name, { queue, id: job.id })),
  ]);
  const page = (label, to) => el('button', { onclick: () => select({ queue, state, search, after: to }) }, label);
  const pages = el('p', {}, after && page('First page'), next && page('Next page', next));
  const empty = search ? (next ? 'No match so far. The next page searches on.' : 'No match.')
    : state === 'completed' ? 'None. Workers keep them if retentionMs is set.' : 'None.';
  const title = (state === 'dead' ? 'Dead letters' : 'Jobs (' + state + ')') + ' of ' + queue;
  const element = section('jobs', title, ['Id', 'Data', 'Attempts', 'Times', 'Status', ''], rows, empty, pages);
  element.firstChild.after(searchForm(jobs.length > 0));
  return element;
}

function draw({ queues, groups, streamJobs }, jobs) {
  const schedules = queues.flatMap((queue) => queue.schedules.map((each) => [
    queue.name, each.name,
    each.cron ? each.cron + ' (' + each.timeZone + ')' : 'every ' + number(each.everyMs) + ' ms',
    time(each.nextAtMs),
  ]));
  const isTyping = document.activeElement === searchBox;
  byId('main').replaceChildren(
    section('queues', 'Queues', ['Queue', 'Waiting', 'Delayed', 'Leased', 'Dead', 'Completed', ''],
      queues.map(queueRow), 'No queues.'),
    ...(jobs ? [jobsSection(jobs)] : []),
    section('schedules', 'Schedules', ['Queue', 'Name', 'When', 'Next'], schedules, 'No schedules.'),
    section('groups', 'Consumer groups', ['Topic', 'Group', 'Partitions', 'Lag'],
      groups.map((each) => [each.topic, each.name, number(each.partitions), number(each.lag)]),
      'No consumer groups.'),
    section('streams', 'Stream jobs', ['Job', 'Lag', 'Dropped as late', 'Dead letters'],
      streamJobs.map((job) => [job.name, ...[job.lag, job.dropped, job.deadLetters].map(number)]),
      'No stream jobs.'),
  );
  if (isTyping) searchBox.focus({ preventScroll: true });
}

async function refresh() {
  const mine = ++turn;
  let problem = '';
  try {
    const overview = await call({ call: 'overview' });
    if (!overview.queues.some(({ name, error }) => name === selection?.queue && !error)) selection = undefined;
    const jobs = selection && await call({ call: 'jobs', ...selection });
    if (mine !== turn) return;
    // Redrawing would drop the focus and selected text.
    const state = JSON.stringify([overview, jobs, selection]);
    if (state !== drawn) draw(overview, jobs);
    drawn = state;
  } catch (error) {
    problem = error.message;
  }
  if (mine === turn) byId('problem').textContent = problem || refusal;
}

byId('login').onsubmit = (event) => {
  event.preventDefault();
  token = byId('token').value.trim();
  sessionStorage.setItem('ds-broker-token', token);
  refresh();
};
(async () => {
  for (;;) {
    if (!document.hidden && byId('login').hidden) await refresh();
    await new Promise((resolve) => setTimeout(resolve, 2000));
  }
})();`;

export const PAGE: string = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>Broker</title>
<style>${STYLE}</style>
<h1>Broker</h1>
<p id="problem" class="bad" role="alert"></p>
<form id="login" hidden>
  <label>Token <input id="token" type="password" pattern="[ -~]*" required></label> <button>Sign in</button>
</form>
<main id="main"></main>
<script>${SCRIPT}</script>
</html>`;
