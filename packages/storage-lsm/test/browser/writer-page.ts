/** Writes numbered keys until the first tab tells it to close or to follow a link. */
import { connectLsm } from '../../src/tabs.ts';

export type WriterMessage =
  | { readonly type: 'hosting' | 'restored'; readonly writer: string }
  | { readonly type: 'acknowledged'; readonly writer: string; readonly count: number };

const [store = '', number] = location.search.slice(1).split('&');
const writer = crypto.randomUUID();
// Open only for sending: a message to a cached page would evict it.
const tell = (message: WriterMessage): void => {
  const channel = new BroadcastChannel('writers');
  channel.postMessage(message);
  channel.close();
};

if (store === 'away') addEventListener('load', () => setTimeout(() => history.back(), 500));
else {
  while (Number(localStorage.getItem('started')) <= Number(number)) {
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  addEventListener('pageshow', ({ persisted }) => persisted && tell({ type: 'restored', writer }));
  const worker = (): Worker => {
    const started = new Worker('/counting.js', { type: 'module' });
    started.addEventListener('message', ({ data }) => {
      if (data.type === 'welcome') tell({ type: 'hosting', writer });
    });
    return started;
  };
  void connectLsm(store, { worker, timeoutMs: 200_000 }).then(async (db) => {
    /** Back withdraws a pending write that was not applied, so the writer repeats it. */
    const put = (count: number, durable: boolean): Promise<void> =>
      db.put([writer, count], 0, { durable }).catch((error: unknown) => {
        if (Object(error).code !== 'STORAGE_ABORTED') throw error;
        return put(count, durable);
      });
    for (let count = 0; localStorage.getItem('stop') !== store; count += 2) {
      const written = [put(count, false), put(count + 1, true)];
      const order = localStorage.getItem(writer);
      localStorage.removeItem(writer);
      if (order === 'close') close();
      if (order === 'link') location.search = 'away';
      await Promise.all(written);
      tell({ type: 'acknowledged', writer, count: count + 2 });
    }
  });
}
