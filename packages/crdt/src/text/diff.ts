import type { TextChange } from './history.ts';

/** The middle in which two texts differ. It holds whole characters: of an emoji never one half. */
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

/** Whether there is the first half of a character, from 0xd800 on, or the second, from 0xdc00 on. */
function isHalf(text: string, at: number, first: number): boolean {
  return (text.charCodeAt(at) & 0xfc00) === first;
}
