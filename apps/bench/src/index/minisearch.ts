import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { peer, peerVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { definitions } from './datasets.ts';
import { measureText, report } from './workload.ts';

interface Index {
  addAll(documents: readonly object[]): void;
  search(query: string, options: object): unknown[];
}
type Library = (new (
  options: object,
) => Index) & { loadJSON(json: string, options: object): Index };

const { default: MiniSearch } = await peer<{ default: Library }>('minisearch');
const options = { fields: ['title', 'body'] };

await inFolder(async (folder) => {
  const file = `${folder}/index.json`;
  let index: Index;
  const figures = await measureText(definitions, {
    open() {
      index = existsSync(file)
        ? MiniSearch.loadJSON(readFileSync(file, 'utf8'), options)
        : new MiniSearch(options);
    },
    add: (batch) => index.addAll(batch),
    search: (words) =>
      index.search(words.join(' '), { combineWith: 'AND', boost: { title: 2 } }).slice(0, 10)
        .length,
    close: () => writeFileSync(file, JSON.stringify(index)),
  });
  report(
    'minisearch',
    peerVersion('minisearch'),
    'in memory, without positions; reopened from JSON',
    figures,
  );
});
