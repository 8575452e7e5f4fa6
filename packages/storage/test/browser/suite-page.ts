/** Checks the error on the main thread, and then runs the suite in a worker. */
import { openOpfsFileSystem } from '../../src/browser.ts';

declare function report(value: unknown): Promise<unknown>;

await report(
  await openOpfsFileSystem({ name: 'main' }).catch(({ code, message }) => ({ code, message })),
);
// The new tab has no opener, or the browser would not cache it.
new Worker('/worker.js', { type: 'module' }).onmessage = () =>
  open('/leaving', '_blank', 'noopener');
