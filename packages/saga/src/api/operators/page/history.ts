/**
 * The part of the page's script that shows a saga's history, as a timeline and as sentences. The
 * coordinator's bookkeeping is left out; `ds-saga history` prints every event as it is stored.
 */
import { PLACE_STEP } from '../../../core/place.ts';

export const HISTORY: string = `
const LEGEND = {
  done: 'done',
  waited: 'waiting',
  failed: 'failed attempt',
  parked: 'parked',
  undone: 'compensated',
  'undo-failed': 'failed compensation',
};
const dot = (tone) => toned('span', 'dot', tone);
byId('legend').append(...Object.entries(LEGEND).map(([tone, text]) => el('li', {}, dot(tone), text)));

function afterFailure({ verdict, atMs }) {
  if (verdict === 'retry') return ' Next attempt at ' + clockTime(atMs) + '.';
  return verdict === 'park' ? ' It waits for an operator.' : '';
}

const stepsIn = (steps) => (steps.length > 3 ? steps.length.toLocaleString('en') + ' steps' : steps.map(nameOf).join(', '));

/** For each type of event: its tone, its sentence and its data. Other types are bookkeeping. */
const SENTENCES = {
  started: ({ round, input }) => ['', round > 1 ? 'Round ' + round + ' began' : 'The saga began', { Input: input }],
  ended: ({ step, result }, name) =>
    startsChild(step) ? ['', name + ' started its child saga'] : ['done', name + ' is done', { Result: result }],
  failed: (event, name) => [event.verdict === 'park' ? 'parked' : 'failed', name + ' failed: ' + event.error.message + '.' + afterFailure(event)],
  caught: ({ error, result }, name) => ['failed', name + ' failed for the last time: ' + error.message, { Fallback: result }],
  // The compensation of a child's start only asks the child to stop. Its end is delivered later.
  compensated: ({ step }, name) =>
    startsChild(step) ? ['', name + ' asked its child saga to stop'] : ['undone', name + ' is compensated'],
  'compensation-failed': (event, name) => ['undo-failed', 'Compensating ' + name + ' failed: ' + event.error.message + '.' + afterFailure(event)],
  chosen: ({ branch }, name) => ['done', name + ' chose ' + branch],
  entered: ({ input }, name) => ['', name + ' began', { Input: input }],
  left: (_, name) => ['done', name + ' is done'],
  waiting: ({ untilMs }, name) => ['waited', name + ' waits until ' + time(untilMs)],
  woke: (_, name) => ['waited', name + ' has waited its time'],
  signalled: ({ name, payload }) => ['', 'The signal ' + name + ' arrived', { Payload: payload }],
  received: (_, name) => ['done', name + ' received its signal'],
  delivered: ({ name: signal, result, error }, name) => {
    if (error?.name === 'SAGA_COMPENSATED') return ['undone', name + ' is compensated: ' + error.message];
    if (error) return ['failed', name + ' failed: ' + error.message];
    return signal ? ['done', 'The signal ' + signal + ' was received', { Payload: result }] : ['done', name + ' is done', { Result: result }];
  },
  'signal-checked': ({ name, error }) => error && ['failed', 'The signal ' + name + ' was refused: ' + error.message],
  'signals-refused': ({ reason }) => ['failed', 'Unread signals were refused: ' + reason],
  turn: ({ end }) => end?.type === 'threw' && ['failed', 'The saga threw: ' + end.error.message],
  resumed: ({ quarantined }) => !quarantined && ['', 'A worker took the saga over'],
  throttled: ({ steps, throttle }) => ['waited', stepsIn(steps) + ' began to wait for the throttle ' + throttle],
  stranded: ({ reason }) => ['parked', 'The saga was parked: ' + reason],
  'cancel-requested': ({ reason }) => ['', 'Cancellation was requested: ' + reason],
  cancelled: ({ reason }) => ['undone', 'Compensation was ordered: ' + reason],
  retried: ({ isSkipped, replaces = [], result }) =>
    isSkipped ? ['done', 'An operator marked ' + replaces.map(nameOf).join(', ') + ' as done', { Result: result }] : ['', 'The saga was retried'],
  skipped: ({ result }, name) => ['done', 'An operator marked ' + name + ' as done', { Result: result }],
  abandoned: ({ reason }) => ['failed', 'The saga ended without compensation: ' + reason],
  finished: ({ ending }) => [BADGE_TONES[ending], 'The saga ended: ' + ending],
};

/** Undefined for bookkeeping. The wait for a place is not one of the saga's own steps. */
function meaningOf(event) {
  if (event.step === '${PLACE_STEP}') return undefined;
  const [tone, sentence, data = {}] = SENTENCES[event.type]?.(event, event.step && nameOf(event.step)) || [];
  return sentence && { tone, sentence, data };
}

/** A time of today needs no date. */
function clockTime(ms) {
  const date = new Date(ms);
  const isToday = date.toDateString() === new Date().toDateString();
  const parts = { hour: 'numeric', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 };
  return isToday ? date.toLocaleTimeString([], parts) : time(ms);
}

const LATEST_EVENTS = 100;
/** The saga whose whole history is shown. */
let expanded;
/** The rows by event. They are kept, so that a row that the operator has opened stays open. */
const eventRows = new WeakMap();

function drawHistory(id, events) {
  const told = events.filter(meaningOf);
  const shown = expanded === id ? told : told.slice(-LATEST_EVENTS);
  byId('earlier').hidden = shown.length === told.length;
  byId('earlier').textContent = 'Show ' + (told.length - shown.length).toLocaleString('en') + ' earlier events';
  byId('earlier').onclick = () => {
    expanded = id;
    drawHistory(id, events);
  };
  for (const event of shown) if (!eventRows.has(event)) eventRows.set(event, eventRow(event));
  draw('events', [id, shown.length, shown.at(-1)?.number], () => shown.map((event) => eventRows.get(event)));
}

function eventRow(event) {
  const { tone, sentence, data } = meaningOf(event);
  const folded = (title, textContent) => el('details', {}, el('summary', { textContent: title }), el('pre', { textContent }));
  const details = Object.entries(data)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([title, value]) => folded(title, JSON.stringify(value, null, 2)));
  const { stack } = event.error ?? event.end?.error ?? {};
  if (stack) details.push(folded('Stack trace' + (event.step ? ' of ' + nameOf(event.step) : ''), stack));
  const at = el('time', { textContent: clockTime(event.recordedAt), title: time(event.recordedAt) });
  return el('li', {}, at, el('div', {}, dot(tone), sentence, ...details));
}

function drawTimeline(id, events, spans, status) {
  draw('lanes', [id, events.at(-1).number, status.parked], () => lanes(events, spans, status));
}

/** One row per step, with a bar for each attempt and the total duration. */
function lanes(events, spans, { parked, steps = {} }) {
  const first = events[0].recordedAt;
  const all = Math.max(1, events.at(-1).recordedAt - first);
  const starts = new Map(spans.map(({ number, startMs }) => [number, startMs]));
  const rows = new Map();
  const laneOf = (step) => {
    const name = nameOf(step);
    if (!rows.has(name)) rows.set(name, { track: el('div', { className: 'track' }), ms: 0 });
    return rows.get(name);
  };

  for (const event of events) {
    const { step, number, recordedAt } = event;
    const meaning = step && meaningOf(event);
    if (!meaning) continue;
    const lane = laneOf(step);
    const start = starts.get(number) ?? recordedAt;
    lane.ms += recordedAt - start;
    if (meaning.tone === '') continue;
    const bar = toned('div', 'bar', meaning.tone);
    bar.title = meaning.sentence + (starts.has(number) ? ' (' + span(recordedAt - start) + ')' : '');
    bar.style.left = (98 * (start - first)) / all + '%';
    bar.style.width = (98 * (recordedAt - start)) / all + '%';
    lane.track.append(bar);
  }
  for (const { step } of parked) if (step) laneOf(step);
  const isOpen = ([step, state]) => step !== '${PLACE_STEP}' && (state === 'running' || state === 'waiting');
  for (const [step, state] of Object.entries(steps).filter(isOpen).slice(0, 50)) laneOf(step).state = state;

  return [...rows].map(([name, { track, ms, state }]) => {
    const note = el('small', { textContent: state ?? (starts.size > 0 ? span(ms) : '') });
    return el('div', { className: 'lane' }, el('span', { textContent: name }), track, note);
  });
}`;
