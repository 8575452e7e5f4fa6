export { MinHeap } from '../../../src/collections/min-heap.ts';
export { isAllowed } from './limit.ts';
