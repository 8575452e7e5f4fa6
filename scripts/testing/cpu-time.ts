// The CPU time of each test file. Its elapsed time depends too much on what runs beside it.
import { readFileSync } from 'node:fs';

/** Linux reports CPU time in ticks of this length. */
const TICK_MS = 10;

let countedMs = 0;

/** The CPU time since the last call. On Linux it includes that of child processes that ended. */
export function takeCpuMs(): number {
  const { user, system } = process.cpuUsage();
  const beforeMs = countedMs;
  countedMs = Math.round((user + system) / 1_000) + childrenMs();
  return countedMs - beforeMs;
}

function childrenMs(): number {
  if (process.platform !== 'linux') return 0;
  // `cutime` and `cstime` of proc_pid_stat(5). The command's name before them may contain spaces.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return (Number(fields[13]) + Number(fields[14])) * TICK_MS;
}
