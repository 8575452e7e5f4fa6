/** A host whose store counts how often each key was put, so that a repeated write shows. */
import { sleep, systemClock } from '@ds/clock';
import type { Operation } from '@ds/storage';
import { serveTabStore } from '@ds/storage/internal/tabs';
// @boundaries-ignore both engines are tested on the one set of pages
import { openBtree } from '../../../storage-btree/src/index.ts';
import { openLsm } from '../../src/index.ts';

const FIRST_TYPED_BYTE = 0x10;

serveTabStore('@ds/storage-lsm', async (name, options) => {
  const { store } = await (name === 'btree' ? openBtree(name, options) : openLsm(name, options));
  const counted = (operation: Operation): Operation => {
    if (operation.type !== 'put' || operation.key[0]! < FIRST_TYPED_BYTE) return operation;
    const count = Number(new TextDecoder().decode(store.get(operation.key)));
    return { ...operation, value: new TextEncoder().encode(`${count + 1}\n`) };
  };
  const write = store.write.bind(store);
  // The pause makes most handovers fall between a write and its answer.
  store.write = (batch, how) => write(batch.map(counted), how).then(() => sleep(systemClock, 15));
  return { store };
});
