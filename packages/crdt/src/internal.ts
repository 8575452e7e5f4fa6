/** What only our own packages use. */
export { toUpdateFormat } from './document/api/rollback.ts';
export { hasImage } from './document/history/serialize.ts';
