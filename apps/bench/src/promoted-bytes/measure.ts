/**
 * The measured process: `node --expose-gc measure.js NAME` runs one workload with 64 concurrent callers,
 * and prints its `Figures` as JSON.
 *
 * V8 frees young objects cheaply, in *scavenges*. An object that is still referenced at its second
 * scavenge is *promoted* to the old generation, where only a full collection can free it. What a call
 * allocates should be unreferenced once the call has ended, and so should never be promoted.
 */
import { GCProfiler, type GCProfilerResult } from 'node:v8';
import { inFolder } from '../folder.ts';
import { cpuUsSince } from '../timing.ts';
import type { Figures } from './verdict.ts';
import { type Call, WORKLOADS } from './workloads.ts';

type Heap = GCProfilerResult['statistics'][number]['afterGC'];

const CALLERS = 64;

const { calls, open } = WORKLOADS[process.argv[2]!]!;
const collect = globalThis.gc as () => void;
let serial = 0;

await inFolder((folder) =>
  open(async (call) => console.log(JSON.stringify(await measure(call))), folder),
);
// The workloads stop their servers, but leave their components open.
process.exit(0);

async function measure(call: Call): Promise<Figures> {
  await run(call, calls / 4);
  // Every long-lived process has had a full collection, which makes its long-lived maps old. Only then
  // do they begin to keep finished calls alive, and it can take many more calls until that shows.
  collect();
  const liveBefore = process.memoryUsage().heapUsed;
  await run(call, calls / 4);

  const profiler = new GCProfiler();
  profiler.start();
  const start = process.cpuUsage();
  await run(call, calls);
  const cpuUs = cpuUsSince(start);
  const promoted = promotedBytes(profiler.stop());

  collect();
  const kept = process.memoryUsage().heapUsed - liveBefore;
  return {
    promotedBytes: promoted / calls,
    keptBytes: Math.max(0, kept) / (calls / 4 + calls),
    cpuUs: cpuUs / calls,
    peakMiB: process.resourceUsage().maxRSS / 1_024,
  };
}

async function run(call: Call, count: number): Promise<void> {
  const end = serial + count;
  const loop = async (caller: number): Promise<void> => {
    while (serial < end) await call(serial++, caller);
  };
  await Promise.all(Array.from({ length: CALLERS }, (_, caller) => loop(caller)));
}

function promotedBytes({ statistics }: GCProfilerResult): number {
  let bytes = 0;
  for (const { gcType, beforeGC, afterGC } of statistics) {
    if (gcType === 'Scavenge') bytes += Math.max(0, oldBytes(afterGC) - oldBytes(beforeGC));
  }
  return bytes;
}

function oldBytes({ heapSpaceStatistics }: Heap): number {
  return heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space')!.spaceUsedSize;
}
