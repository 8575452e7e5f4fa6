/** Takes the place of workload.ts: after each reload, times a worker that only opens one file. */
import { pause, ROWS } from './opening.ts';

declare function report(value: unknown): Promise<unknown>;

async function timeWorker(): Promise<number> {
  await pause();
  const startMs = performance.now();
  const worker = new Worker('/library.js', { type: 'module' });
  await new Promise((resolve) => worker.addEventListener('message', resolve));
  const elapsedMs = performance.now() - startMs;
  worker.terminate();
  return elapsedMs;
}

const earlier = new URLSearchParams(location.search).getAll('ms').map(Number);
const elapsedMs = await timeWorker();
// The first load creates the file.
if (earlier.length < 2) location.replace(`${location.href}&ms=${elapsedMs}`);
else await report({ [ROWS.open]: earlier[1], [ROWS.openAgain]: elapsedMs });
