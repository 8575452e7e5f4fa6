/** Tables on the B+tree. */
import { openBtree } from '@ds/storage-btree';
import { runEngine } from './run-engine.ts';

await runEngine('@ds/storage-btree', (path) => openBtree(path, { durable: false }));
