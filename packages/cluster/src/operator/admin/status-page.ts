/** The status page: names, roles, sizes and counts, but no data. It reloads itself. */
import { pageOf, STACKED_ROWS_STYLE } from '@ds/internal/operator-pages';
import type { MemberOverview, Overview, StoreOverview } from './overview.ts';
import type { Rates } from './rates.ts';
import {
  conditionOf,
  objectStoresTable,
  queuesTable,
  servingOf,
  showAlteration,
  showBytes,
  type Table,
  topicsTable,
} from './tables.ts';

/** Shared with the store browser. */
export const CARD_STYLE = `
:root { --paper: #faf9f6; --card: #fff; --warn: #9c6400 }
@media (prefers-color-scheme: dark) { :root { --paper: #101317; --card: #171b21; --warn: #ecb34e } }
body { background: var(--paper) }
nav { display: flex; flex-wrap: wrap; gap: .2rem 1.1rem; margin-bottom: 1rem }
.card { min-width: 0; padding: .75rem 1rem; border: 1px solid var(--line); border-radius: 10px; background: var(--card) }
.card tr:last-child td { border-bottom: 0 }`;

const STYLE = `${CARD_STYLE}
h3 { margin: 0; font-size: 1rem; overflow-wrap: anywhere }
th, td { white-space: nowrap }
td:first-child { white-space: normal; overflow-wrap: anywhere; min-width: 7rem }
small { display: block; overflow-wrap: anywhere }
code { padding: 0 .25rem; border-radius: .25rem; background: var(--line); font-size: .9em }
.warn { color: var(--warn) }
.grid { display: grid; gap: .75rem; align-items: start; grid-template-columns: repeat(auto-fill, minmax(min(var(--min), 100%), 1fr)) }
.members { --min: 15rem; align-items: stretch } .stores { --min: 24rem }
.card > header { display: flex; justify-content: space-between; align-items: start; gap: .5rem }
.badge { flex: none; padding: 0 .55rem; border: 1px solid; border-radius: 1rem; font-size: .8rem; font-weight: 600 }
.card.up { border: 2px solid var(--good) }
.card.down { border: 2px dashed var(--bad); background: color-mix(in srgb, var(--bad) 7%, var(--card)) }
.alert { margin-bottom: .75rem; border-left: 4px solid var(--warn) }
.alert.problems { border-left-color: var(--bad) }
.alert ul { margin: .2rem 0 0; padding-left: 1.1rem }
dl { display: flex; flex-wrap: wrap; gap: .3rem 1.5rem; margin: .6rem 0 .3rem }
dt { color: var(--muted); font-size: .8rem }
dd { margin: 0; font-size: 1.1rem; font-weight: 600; font-variant-numeric: tabular-nums }
meter { width: 100%; height: .8rem }
svg { width: 5rem; height: 1.1rem; margin-left: .4rem; vertical-align: middle; overflow: visible; fill: none; stroke: var(--accent); stroke-width: 1.5 }
.shard { display: flex; gap: .5rem; padding: .3rem 0; border-top: 1px solid var(--line); font-size: .85rem }
.shard > :first-child { flex: none; width: 3.9rem }
.shard > div { display: flex; flex-wrap: wrap; gap: .3rem; min-width: 0 }
.replica { padding: 0 .45rem; border: 1px solid var(--line); border-radius: .35rem; overflow-wrap: anywhere }
.replica.leader { border-color: var(--accent); color: var(--accent) }
.replica.bad { border: 1px dashed var(--bad) }
.altering { margin: .4rem 0; color: var(--warn) }
${STACKED_ROWS_STYLE}`;

/** The class of each word that states a condition. */
const TONES: ReadonlyMap<string, string> = new Map([
  ...['ready', 'up', 'active'].map((word) => [word, 'good'] as const),
  ...['unavailable', 'unreachable', 'damaged', 'unreadable'].map((word) => [word, 'bad'] as const),
]);

/** @param hasPages whether the pages behind the administration token are served */
export function statusPage(
  name: string,
  overview: Overview,
  rates: Rates = new Map(),
  hasPages = false,
): string {
  const { self, leader, problems, warnings = [], members, stores } = overview;
  const verdict =
    problems.length === 0
      ? '<span class="good">healthy</span>'
      : `<span class="bad">${problems.length} ${problems.length === 1 ? 'problem' : 'problems'}</span>`;
  const pages =
    '<a href="browse">Browse stores</a><a href="queues">Queues</a><a href="sagas">Sagas</a>';
  const storeCards = stores.map((store) => storeCard(store, rates)).join('');
  const body = `<nav><span class="muted">As member <bdi>${text(self)}</bdi> sees it</span>
${hasPages ? pages : ''}<a href="metrics">Metrics</a><a href="ready">Readiness</a></nav>
${alert('Problems', problems)}${alert('Warnings', warnings)}
<h2>Members</h2>
<div class="grid members">${members.map((member) => memberCard(member, leader)).join('')}</div>
<h2>Stores</h2>
${stores.length === 0 ? '<p class="muted">There are no stores yet.</p>' : `<div class="grid stores">${storeCards}</div>`}
${section('Object stores', objectStoresTable(overview))}
${section('Queues', queuesTable(overview), ['Completed/s', (queue) => rates.get(`queue/${queue}`)])}
${section('Topics', topicsTable(overview), ['Published/s', (topic) => rates.get(`topic/${topic}`)])}
${sagasSection(overview)}`;
  return pageOf({
    title: `${text(name)} on ${text(self)}`,
    heading: `Cluster <bdi>${text(name)}</bdi>: ${verdict}`,
    style: STYLE,
    body,
  });
}

function alert(title: string, messages: readonly string[]): string {
  if (messages.length === 0) return '';
  const items = messages.map((each) => `<li>${text(each).replace(/`(.+?)`/g, '<code>$1</code>')}`);
  return `<section class="card alert ${title.toLowerCase()}"><h3>${title}</h3><ul>${items.join('')}</ul></section>`;
}

function memberCard(member: MemberOverview, leader: string | null): string {
  const { name, address, zone, isReachable, isDraining, replicas, lag, disk } = member;
  const role = name === leader ? 'leader' : member.isVoter ? 'voter' : 'non-voter';
  const state = isReachable ? (isDraining ? 'draining' : 'up') : 'unreachable';
  const details = [role, zone && `zone ${zone}`, address].flatMap((each) => each || []);
  const { freeBytes, volumeBytes } = disk ?? {};
  const volume =
    freeBytes === undefined || !volumeBytes
      ? ''
      : `<meter aria-label="Use of the volume" low="0.8" high="0.9" optimum="0" value="${1 - freeBytes / volumeBytes}"></meter>
<small>${showBytes(freeBytes)} free of ${showBytes(volumeBytes)}</small>`;
  return `<section class="card ${isReachable ? 'up' : 'down'}">
<header><h3>${text(name)}</h3>${badge(state)}</header><small>${text(details.join(' · '))}</small>
${figures({ Replicas: text(replicas), Lag: text(lag ?? '-'), Disk: disk ? showBytes(disk.bytes) : '-' })}
${volume}</section>`;
}

function storeCard(store: StoreOverview, rates: Rates): string {
  const { name, definition, alteration, shards, replicas, diskBytes = 0 } = store;
  const hasLog = replicas.some(({ appliedIndex }) => appliedIndex !== undefined);
  const indexes = Object.keys(definition.indexes ?? {});
  const details = [
    definition.topology,
    ...(indexes.length > 0 ? [`indexes: ${indexes.join(', ')}`] : []),
  ];
  const waiting = alteration?.waitingFor ? `; waiting for ${alteration.waitingFor}` : '';
  const altering = alteration
    ? `<p class="altering">Altering: ${text(showAlteration(alteration) + waiting)}</p>`
    : '';
  return `<section class="card"><header><h3>${text(name)}</h3>${badge(conditionOf(store))}</header>
<small>${text(details.join(' · '))}</small>
${figures({
  Serving: servingOf(store),
  Disk: showBytes(diskBytes),
  ...(hasLog && { 'Log entries/s': rate(rates.get(`store/${name}`)) }),
})}
${altering}${shards.map((shard) => shardRow(store, shard)).join('')}</section>`;
}

function shardRow(
  { replicas }: StoreOverview,
  { shard, members, joining, leaving }: StoreOverview['shards'][number],
): string {
  const chips = [...new Set([...members, ...leaving])].map((member) => {
    const replica = replicas.find((each) => each.shard === shard && each.member === member);
    const move = joining.includes(member) ? 'joining' : leaving.includes(member) && 'leaving';
    const lag = replica?.lag ? `${replica.lag} behind` : false;
    const facts = [replica?.role ?? 'no answer', move, lag].filter(Boolean).join(', ');
    const isWell = replica !== undefined && (replica.isServing || move !== false);
    const tone = isWell ? (replica.role === 'leader' ? 'leader' : '') : 'bad';
    return `<span class="replica ${tone}"><b><bdi>${text(member)}</bdi></b> ${text(facts)}</span>`;
  });
  return `<div class="shard"><span class="muted">Shard ${text(shard)}</span><div>${chips.join('')}</div></div>`;
}

function sagasSection({ sagas = {} }: Overview): string {
  if (!Object.values(sagas).some((count) => count > 0)) return '';
  const counts = Object.entries(sagas).map(([state, count]) => [
    state,
    state === 'parked' && count > 0 ? `<span class="warn">${count}</span>` : text(count),
  ]);
  return `<h2>Sagas</h2><div class="card">${figures(Object.fromEntries(counts))}</div>`;
}

/** @param rated the heading of a further column, and its rates by the name in the first column */
function section(
  title: string,
  [headings = [], ...rows]: Table,
  rated?: readonly [string, (name: string) => readonly number[] | undefined],
): string {
  if (rows.length === 0) return '';
  const labels = [...headings, ...(rated ? [rated[0]] : [])];
  const head = labels.map((each) => `<th>${each}</th>`);
  const body = rows.map((row) => {
    const cells = row.map((cell, at) => (headings[at] === 'State' ? badge(cell) : text(cell)));
    if (rated) cells.push(rate(rated[1](row[0]!)));
    return `<tr>${cells.map((cell, at) => `<td data-label="${labels[at]}">${cell}</td>`).join('')}</tr>`;
  });
  return `<h2>${title}</h2><div class="card"><div class="table"><table><tr>${head.join('')}</tr>${body.join('')}</table></div></div>`;
}

/** @param values HTML, by label */
function figures(values: Readonly<Record<string, string>>): string {
  const items = Object.entries(values).map(
    ([label, value]) => `<div><dt>${text(label)}</dt><dd>${value}</dd></div>`,
  );
  return `<dl>${items.join('')}</dl>`;
}

/** The newest rate, and a sparkline of all. */
function rate(samples: readonly number[] = []): string {
  const newest = samples.at(-1);
  if (newest === undefined) return '-';
  const shown = newest.toFixed(newest > 0 && newest < 10 ? 1 : 0);
  if (samples.length < 2) return shown;
  const highest = Math.max(1, ...samples);
  const points = samples.map(
    (value, at) =>
      `${((80 * at) / (samples.length - 1)).toFixed(1)},${(16 - (16 * value) / highest).toFixed(1)}`,
  );
  return `${shown}<svg viewBox="0 0 80 16" aria-hidden="true"><polyline points="${points.join(' ')}"/></svg>`;
}

function badge(state: string): string {
  return `<span class="badge ${TONES.get(state) ?? 'warn'}">${text(state)}</span>`;
}

function text(content: string | number): string {
  return String(content).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
