import { openGraphIndex } from '@ds/index/graph';
import { openParquet } from '@ds/index/parquet';
import { openPlaceIndex } from '@ds/index/places';
import { nodeFileSystem } from '@ds/storage/node';
import { isSelected, ownVersion, peerFile } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { cities, definitions, FLIGHTS_FILE, routes, zstd } from './datasets.ts';
import { inBatches, openStore, TextOnDisk } from './on-disk.ts';
import {
  centers,
  elapsedMs,
  meanMicroseconds,
  measureText,
  ROWS,
  report,
  sample,
} from './workload.ts';

await inFolder(async (folder) => {
  const text = new TextOnDisk(`${folder}/text`);
  const figures = await measureText(definitions, text);
  if (text.index) await text.close();

  if (isSelected(ROWS.nearest)) {
    await using store = await openStore(`${folder}/places`);
    const places = await openPlaceIndex({ store, name: 'cities' });
    const points = cities();
    await inBatches(points.entries(), (batch) =>
      places.write(batch.map(([id, value]) => ({ type: 'put', id: `${id}`, value }))),
    );
    figures[ROWS.nearest] = meanMicroseconds(
      centers(points),
      (center) => places.near(center).length,
    );
  }

  if (isSelected(ROWS.neighbors)) {
    await using store = await openStore(`${folder}/graph`);
    const graph = await openGraphIndex({ store, name: 'routes' });
    await graph.write(
      routes().map(([from, to]) => ({ type: 'put', id: `${from}-${to}`, value: { from, to } })),
    );
    const origins = sample([...new Set(routes().map(([from]) => from))], 10_000);
    figures[ROWS.neighbors] = meanMicroseconds(origins, (origin) => graph.neighbors(origin).length);
  }

  if (isSelected(ROWS.parquet)) {
    const options = { compressors: await zstd() };
    figures[ROWS.parquet] = await elapsedMs(async () => {
      await using file = await openParquet(
        { fileSystem: nodeFileSystem(), path: peerFile(FLIGHTS_FILE) },
        options,
      );
      let count = 0;
      for await (const { rows } of file.scan({ columns: ['delay', 'origin'] })) count += rows;
      if (count !== 3e6) throw new Error(`read ${count} rows`);
    });
  }
  report(
    '@ds/index',
    ownVersion('@ds/index'),
    'on storage-lsm, defaults, one sync per 1,000 documents',
    figures,
  );
});
