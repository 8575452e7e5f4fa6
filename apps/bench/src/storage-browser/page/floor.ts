/** Takes the place of workload.ts: creates one file, closes it, and times opening it again. */
import { openOneFile } from './one-file.ts';

declare function report(value: unknown): Promise<unknown>;

(await openOneFile()).close();
// The browser is still starting its other processes.
await new Promise((resolve) => setTimeout(resolve, 1_000));
const startMs = performance.now();
await openOneFile();
await report({ 'e. open': performance.now() - startMs });
