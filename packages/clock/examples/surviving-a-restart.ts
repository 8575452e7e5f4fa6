/**
 * Keeps timestamps and ids increasing across a restart, even if the wall clock was set back. The
 * clock persists an upper bound on its timestamps, and the next run starts above that bound.
 */
import { formatTimestamp, HybridLogicalClock, SortableIds } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';

const AHEAD_MS = 10_000;

// Stands in for a file that is synced before `persist` resolves.
const disk = { boundMs: 0 };
const persist = async (boundMs: number): Promise<void> => {
  disk.boundMs = boundMs;
};

async function run(wallMs: number): Promise<string> {
  const clock = new HybridLogicalClock({
    clock: new ManualClock({ wallMs }),
    startAboveMs: disk.boundMs,
  });
  // A real process repeats this periodically, well before it reaches the bound.
  await clock.extendUpperBound(persist, AHEAD_MS);
  console.log(`wall ${wallMs / 1_000} s: ${formatTimestamp(clock.now())}`);
  return new SortableIds({ clock }).next();
}

const before = await run(1_000_000_000);
const after = await run(999_000_000);
console.log(`the second id is greater: ${after > before}`);
