/** A page that stores the history if its address ends in `?fill`, and otherwise times an open. */
declare function report(value: unknown): Promise<unknown>;

export async function visit(
  fill: (history: Uint8Array) => Promise<void>,
  open: () => Promise<string>,
): Promise<void> {
  if (location.search === '?fill') {
    await fill(await (await fetch('/history')).bytes());
    await report('filled');
    return;
  }

  // The browser finishes its own start, including that of IndexedDB, which both libraries would pay.
  await indexedDB.databases();
  await new Promise((resolve) => setTimeout(resolve, 500));
  const startMs = performance.now();
  const text = await open();
  const elapsedMs = performance.now() - startMs;
  if (text === '') throw new Error('the document was not stored');
  await report(elapsedMs);
}
