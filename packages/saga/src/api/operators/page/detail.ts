/** The part of the page's script that reads the chosen saga, and shows its status and its relatives. */
export const DETAIL = `
/** What is known of the chosen saga. Its history is fetched incrementally. */
let known = {};

function choose(id) {
  changeView({ id });
  refresh();
  if (byId('chosen').getBoundingClientRect().top < 0) scrollTo(0, 0);
}
byId('back').onclick = () => choose('');

/** Runs before any request, so that a saga's buttons can never be taken for the next one's. */
function hideOtherSaga() {
  document.querySelector('main').classList.toggle('choosing', view.id === '');
  if (known.id === view.id) return;
  known = { id: view.id, events: [] };
  byId('one').hidden = true;
  byId('absent').textContent = view.id ? 'Loading…' : 'Choose a saga to see its history and its actions.';
}

async function showChosen(isLatest) {
  const { id, events } = known;
  if (id === '') return;
  const now = await readSaga(id, events).catch((error) => {
    if (error.code !== 'SAGA_NOT_FOUND') throw error;
  });
  if (!isLatest()) return;
  known = now ?? { id, events: [] };
  byId('one').hidden = !now;
  byId('absent').textContent = now ? '' : 'There is no saga with the id ' + id + '.';
  if (!now) return;
  // A retry can park the saga again, for another reason, between two refreshes.
  summaries.set(keyOf({ id, state: now.status.state }), summaryOf(now.status));
  drawSaga(now);
}

async function readSaga(id, earlier) {
  const news = await call('history', { id, seen: earlier.at(-1)?.number ?? 0 });
  const all = [...earlier, ...news];
  // A new round replaces the earlier history.
  const events = all.slice(all.findLastIndex(({ type }) => type === 'started'));
  // Signals and reports of progress change the status without an event in the history.
  const [status, actions, spans] = await Promise.all([
    call('show', { id }).catch(unlessReplayFails),
    call('actions', { id }).catch(unlessReplayFails),
    news.length > 0 ? call('timeline', { id }).catch(unlessReplayFails) : known.spans,
  ]);
  if (status.code === 'SAGA_NOT_FOUND') throw status;
  if (status instanceof Error) return { id, events, spans: [], ...withoutReplay(events, status) };
  const orNone = (list) => (Array.isArray(list) ? list : []);
  return { id, events, status, actions: orNone(actions), spans: orNone(spans) };
}

/** A saga whose history does not replay is described from that history, and can only be abandoned. */
function withoutReplay(events, { message }) {
  const { saga, version, input, atMs } = events[0];
  const { type, ending = type === 'abandoned' ? type : undefined } = events.at(-1);
  const parked = ending ? [] : [{ step: '', error: { message } }];
  const status = { saga, version, input, ending, parked, state: ending ? 'ended' : 'parked', startedAtMs: atMs };
  return { status, actions: ending ? [] : [{ name: 'abandon' }] };
}

function drawSaga({ id, events, status, actions, spans }) {
  const { saga, version, round, state, ending, direction, startedAtMs, input, results = {}, output } = status;
  const lasted = span((ending ? events.at(-1).recordedAt : Date.now()) - startedAtMs);
  const definition = saga + ', version ' + version + (round > 1 ? ', round ' + round : '');
  const duration = (ending ? 'took ' : direction === 'backward' ? 'is being compensated, after ' : 'open for ') + lasted;
  const line = ' ' + definition + ' · began ' + time(startedAtMs) + ' · ' + duration;
  draw('title', id, () => [id]);
  draw('state', [ending ?? state, line], () => [badge(ending ?? state), el('span', { className: 'muted' }, line)]);
  draw('facts', { ...status, input: 0, results: 0, output: 0, steps: 0 }, () => facts(status));
  drawActions(id, status, actions);
  drawTimeline(id, events, spans, status);
  drawHistory(id, events);

  const own = Object.entries(results).filter(([step]) => !startsChild(step));
  const data = { input, results: Object.fromEntries(own.map(([step, result]) => [nameOf(step), result])), output };
  draw('data', data, () => [JSON.stringify(data, null, 2)]);
}

/** What the timeline does not show: the priority, the progress, the inbox, and the related sagas. */
function facts(status) {
  const { cause, priorityMs, unreadSignals = [], refusedSignals = [], parentId, children = {} } = status;
  const { key, ahead, holders = [] } = status.waitingForPlace ?? {};
  const row = (title, ...content) => el('div', {}, el('strong', { textContent: title + ': ' }), ...content);
  const link = (id, textContent = id) => el('button', { textContent, onclick: () => choose(id) });
  const counted = ({ name, count }) => (count > 1 ? count.toLocaleString('en') + ' × ' : '') + name;
  const childIds = Object.values(children).slice(-50);
  const progress = progressOf(status);
  return [
    cause && row('Cause', cause.message),
    status.tenant && row('Tenant', status.tenant),
    priorityMs && row('Priority', priorityOf(priorityMs)),
    progress && row('Progress', progress),
    status.waitingForPlace && row('Waits for a place', (key ? 'key ' + key + ', ' : '') + 'behind ' + ahead.toLocaleString('en')),
    ...Object.entries(status.throttled ?? {}).slice(0, 10).map(([step, name]) => row('Waits for a throttle', nameOf(step) + ', at ' + name)),
    status.heldBy && row('Has returned, but its helpers wait for', status.heldBy.map(nameOf).join(', ')),
    holders.length > 0 && row('Places are held by', ...holders.map(({ id, state }) => link(id, id + ' (' + state + ')'))),
    unreadSignals.length > 0 && row('Unread signals', unreadSignals.map(counted).join(', ')),
    ...refusedSignals.map((each) => row('Refused ' + counted(each), each.reason)),
    parentId !== undefined && row('Parent', link(parentId)),
    childIds.length > 0 && row('Children', ...childIds.map((id) => link(id))),
  ];
}`;
