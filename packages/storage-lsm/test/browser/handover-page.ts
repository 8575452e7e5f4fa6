/** Keeps three writing tabs, ends the hosting one again and again, and then audits the store. */
import { connectLsm } from '../../src/tabs.ts';
import type { WriterMessage } from './writer-page.ts';

declare function report(value: unknown): Promise<unknown>;

const settings = new URLSearchParams(location.search);
const store = settings.get('store')!;
const acknowledged = new Map<string, number>();
/** The hosting tab, and the tabs that it has answered. */
let term: { readonly host: string; readonly answered: Set<string> } | undefined;
let restored = 0;
let wake = (): void => {};

new BroadcastChannel('writers').onmessage = ({ data }: MessageEvent<WriterMessage>) => {
  if (data.type === 'hosting') term = { host: data.writer, answered: new Set() };
  if (data.type === 'restored') restored += 1;
  if (data.type === 'acknowledged') {
    acknowledged.set(data.writer, data.count);
    term?.answered.add(data.writer);
  }
  wake();
};

async function nextHost(): Promise<string> {
  while (!term?.answered.has(term.host) || term.answered.size < 3) {
    await new Promise<void>((resolve) => (wake = resolve));
  }
  const { host } = term;
  term = undefined;
  return host;
}

let started = 0;
function openWriter(): void {
  localStorage.setItem('started', `${++started}`);
  // Without an opener, a tab of Chromium has a process of its own, and may be cached.
  if (!settings.has('preopened')) open(`/writer?${store}&${started - 1}`, '_blank', 'noopener');
}

for (let i = 0; i < 3; i += 1) openWriter();
for (let round = 0; round < Number(settings.get('handovers')); round += 1) {
  const host = await nextHost();
  const way = (['link', 'close', 'crash'] as const)[round % 3]!;
  if (way === 'crash') await report('crash');
  else localStorage.setItem(host, way);
  if (way !== 'link') openWriter();
}
await nextHost();
localStorage.setItem('stop', store);

const promised = new Map(acknowledged);
const worker = (): Worker => new Worker('/counting.js', { type: 'module' });
const db = await connectLsm<number, [string, number]>(store, { worker, timeoutMs: 200_000 });
const entries = await db.range();
const stored = new Set(entries.map(({ key }) => key.join()));
const keys = [...promised].flatMap(([writer, count]) =>
  Array.from({ length: count }, (_, i) => `${writer},${i}`),
);
await report({
  acknowledged: keys.length,
  restored,
  lost: keys.filter((key) => !stored.has(key)),
  repeated: entries.filter(({ value }) => value !== 1),
});
