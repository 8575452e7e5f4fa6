/** A program that treats the openers as values: it chooses one, and wraps one. */
import { openBtree } from '@ds/storage-btree';
import { openHash } from '@ds/storage-hash';
import { openLsm } from '@ds/storage-lsm';

const ENGINES = { writes: openLsm, reads: openBtree, lookups: openHash };

export const openFor = (load: keyof typeof ENGINES) => ENGINES[load]<number>('counts');

export const openTemporary: typeof openBtree = (name, options) => openBtree(`tmp/${name}`, options);

declare function retrying<Given extends unknown[], Result>(
  call: (...given: Given) => Result,
): (...given: Given) => Result;

export async function visits(): Promise<number | undefined> {
  return (await retrying(openLsm)<number>('counts')).get('visits');
}
