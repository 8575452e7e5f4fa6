/** The entry points that need no disk or socket, and a program that uses some of them. */
import { publicPackages } from '../../setup/workspace.mjs';

/** The entries of browser-safe packages that use files, sockets, threads or `node:crypto`. */
const FOR_NODE = /\/(node|postgres|etcd|kill-loop|workers|vitest|batch|crypto-shredding|people)$/;
/** These load wherever the optional library that they import does, which is not ours to promise. */
const WITH_PEER = /\/(avro|bitmap|codemirror|parquet|prosemirror)$/;

export const PORTABLE_ENTRIES: string[] = publicPackages()
  .filter(({ manifest }) => manifest.ds?.browserSafe === true)
  .flatMap(({ manifest }) =>
    Object.keys(manifest.exports).map((path) => manifest.name + path.slice(1)),
  )
  .filter((entry) => !entry.endsWith('.json') && !FOR_NODE.test(entry) && !WITH_PEER.test(entry));

/** Defines `use`, which resolves to {@link USED}. It keeps every export, so no bundler drops one. */
export function usingAllEntries(format: 'esm' | 'cjs'): string {
  const imports = PORTABLE_ENTRIES.map((entry, at) =>
    format === 'esm'
      ? `import * as e${at} from '${entry}';`
      : `const e${at} = require('${entry}');`,
  );
  return `${imports.join('\n')}
const entries = { ${PORTABLE_ENTRIES.map((entry, at) => `'${entry}': e${at}`)} };
async function use() {
  const { sleep, systemClock } = entries['@ds/clock'];
  await sleep(systemClock, 0);
  const ring = new entries['@ds/hashring'].HashRing({ epoch: 1, nodes: ['é'] });
  const cache = new entries['@ds/cache'].Cache({ maxEntries: 9 });
  const limiter = new entries['@ds/ratelimit'].RateLimiter({ limit: 1, per: 'day' });
  const owner = await cache.fetch('ключ', (key) => ring.ownerOf(key).node);
  return [Object.values(entries).length, owner, limiter.decide('a').allowed].join();
}
`;
}

export const USED = `${PORTABLE_ENTRIES.length},é,true`;
