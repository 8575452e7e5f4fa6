/** Runs a node, in the page or in a worker, and follows a link when the first tab says so. */
import { openTabTransport } from '../../src/tabs.ts';

const place = location.search.slice(1);
const isPage = 'document' in globalThis;
if (place !== 'away') {
  if (isPage && place === 'worker') new Worker('/leaving.js', { type: 'module' });
  else await openTabTransport({ self: 'leaving', network: 'links', joinTimeoutMs: 120_000 });
  // Not a broadcast channel, whose messages would evict the page from the cache.
  setInterval(() => {
    if (isPage && localStorage.getItem('leave') === place) location.search = 'away';
  }, 200);
}
