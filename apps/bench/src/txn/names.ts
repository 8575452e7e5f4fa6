/** The names of the figures. A peer reports its one result under each name that it is compared in. */

export const LEVELS = [
  'serializable',
  'snapshot',
  'two-phase-locking',
  'serial',
  'read-committed',
] as const;

export type Level = (typeof LEVELS)[number];

export const AGAINST_LMDB = 'serializable, against an embedded store';
export const AGAINST_POSTGRES = 'serializable, against a server';

export function abortsOf(level: Level): string {
  return `${level}: aborted attempts`;
}
