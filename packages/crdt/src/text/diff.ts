import type { TextChange } from './history.ts';

/** Diffs two strings by trimming their common prefix and suffix. Never splits a surrogate pair. */
export function changeBetween(before: string, after: string): TextChange | undefined {
  if (before === after) return undefined;
  const most = Math.min(before.length, after.length);
  let start = 0;
  while (start < most && before[start] === after[start]) start += 1;
  if (isHalf(before, start - 1, 0xd800)) start -= 1;
  let same = 0;
  while (same < most - start && before.at(-1 - same) === after.at(-1 - same)) same += 1;
  if (isHalf(before, before.length - same, 0xdc00)) same -= 1;
  const inserted = after.slice(start, after.length - same);
  return { position: start, deleted: before.length - same - start, inserted };
}

/** Whether the code unit at `at` is a high (`first` = 0xd800) or low (0xdc00) surrogate. */
function isHalf(text: string, at: number, first: number): boolean {
  return (text.charCodeAt(at) & 0xfc00) === first;
}
