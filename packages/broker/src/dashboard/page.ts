/** The dashboard's page. It builds every element with `el`, which never parses data as HTML. */
import { pageOf, STACKED_ROWS_STYLE } from '@ds/internal/operator-pages';

const STYLE = `
td:last-child:has(button) { text-align: right; white-space: nowrap; padding-right: 0 }
code { display: block; min-width: 9em; max-height: 7em; overflow: auto; overflow-wrap: anywhere; font-size: 12px }
button + button { margin-left: 4px }
button.count { border: 0; margin-left: -.7rem }
button.count:not([aria-pressed=true], .bad) { color: var(--accent) }
#search { display: flex; flex-wrap: wrap; gap: 6px; margin: 8px 0 }
#search input { flex: 0 1 320px; min-width: 0 }
summary { color: var(--muted); font-size: 12px }
details code { white-space: pre-wrap; max-height: 14em }
${STACKED_ROWS_STYLE}
@media (max-width: 40rem) {
  tr { gap: .2rem .8rem; border-bottom: 1px solid var(--line) }
  td { overflow-wrap: anywhere }
  td:empty { display: none }
  #jobs td:nth-child(2), #jobs td:nth-child(5) { width: 100% }
}`;

const SCRIPT = `
const STATES = ['waiting', 'delayed', 'leased', 'dead', 'completed'];
const ACTIONS = {
  waiting: ['cancel'], delayed: ['promote', 'cancel'], leased: ['cancel'],
  dead: ['retry', 'discard'], completed: [],
};
let selection;
let turn = 0;
let drawn = '';
let refusal = '';
const openStacks = new Set();

function section(id, title, columns, rows, empty, ...more) {
  const head = el('tr', {}, ...columns.map((name) => el('th', {}, name)));
  const cellOf = (content, column) => {
    const cell = el('td', {}, ...[content].flat());
    cell.dataset.label = columns[column];
    return cell;
  };
  const body = rows.map((row) => el('tr', {}, ...row.map(cellOf)));
  const table = rows.length > 0
    ? el('div', { className: 'table' }, el('table', {}, head, ...body))
    : el('p', { className: 'muted' }, empty);
  return el('section', { id }, el('h2', {}, title), table, ...more);
}

const number = (value) => value.toLocaleString('en-US');
const code = (text, className = '') => text && el('code', { className }, text);
const call = (body) => post(JSON.stringify(body));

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
  redraw(
    byId('main'),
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
}`;

export const PAGE: string = pageOf({
  title: 'Broker',
  style: STYLE,
  body: '<main id="main"></main>',
  script: SCRIPT,
});
