/** Cuts the buffers of one merge from the free memory. */
import { OVERRUN } from './bytes';
import { FREE_MEMORY } from './snappy';

/** Above the size of the memory if the buffers do not fit. */
export let arenaEnd: u64 = 0;

export function resetArena(): void {
  arenaEnd = FREE_MEMORY;
}

/** Touches no memory, so a layout can be measured before it is used. */
export function allocate(bytes: u64): usize {
  const start = arenaEnd;
  arenaEnd += (bytes + OVERRUN + 63) & ~63;
  return <usize>start;
}
