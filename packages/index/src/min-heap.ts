export { MinHeap } from '@ds/internal';
