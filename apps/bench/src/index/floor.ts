/** A baseline: only the step of each query that an index in a store cannot avoid. */
import { geohash } from '@ds/index/places';
import type { Bounds, KeyValueStore } from '@ds/storage';
import { startScan } from '@ds/storage/internal';
import { nodeFileSystem } from '@ds/storage/node';
import { isSelected, ownVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { cities, definitions, routes } from './datasets.ts';
import { inBatches, openStore, TextOnDisk } from './on-disk.ts';
import {
  centers,
  elapsedMs,
  type Figures,
  meanMicroseconds,
  ROWS,
  report,
  sample,
} from './workload.ts';

const encoder = new TextEncoder();
const utf8 = (text: string): Uint8Array => encoder.encode(text);

/** Steps over the entries of a range, and decodes nothing. */
function count(store: KeyValueStore, bounds: Bounds): number {
  const scan = startScan(store.range(bounds));
  let entries = 0;
  while (scan.step() !== undefined) entries += 1;
  return entries;
}

await inFolder(async (folder) => {
  const figures: Figures = {};

  if (isSelected(ROWS.reopen)) {
    // The lock starts a process, which takes longer the more memory this one has. So it is taken
    // after the same indexing.
    const text = new TextOnDisk(`${folder}/text`);
    await text.open();
    await inBatches([...definitions()], (batch) => text.add(batch));
    await text.close();
    const lockMs = await elapsedMs(() => nodeFileSystem().lock(`${folder}/lock`).release());
    figures[ROWS.reopen] = lockMs;
    figures[ROWS.reopenCompacted] = lockMs;
  }

  if (isSelected(ROWS.nearest)) {
    await using store = await openStore(`${folder}/places`);
    const points = cities();
    const value = new Uint8Array(16);
    await inBatches(points.entries(), (batch) =>
      store.write(batch.map(([id, at]) => ({ type: 'put', key: utf8(geohash(at) + id), value }))),
    );
    await store.sync();
    const keys = centers(points).map((center) => utf8(geohash(center)));
    figures[ROWS.nearest] = meanMicroseconds(keys, (gte) => count(store, { gte, limit: 10 }));
  }

  if (isSelected(ROWS.neighbors)) {
    await using store = await openStore(`${folder}/graph`);
    await store.write(
      routes().map(([from, to]) => ({ type: 'put', key: utf8(`${from}/${to}`), value: utf8(to) })),
    );
    const origins = sample([...new Set(routes().map(([from]) => from))], 10_000);
    const prefixes = origins.map((origin) => utf8(`${origin}/`));
    figures[ROWS.neighbors] = meanMicroseconds(prefixes, (prefix) => count(store, { prefix }));
  }

  const configuration = "the directory's lock; one range of the store, without decoding";
  report('floor', ownVersion('@ds/storage-lsm'), configuration, figures);
});
