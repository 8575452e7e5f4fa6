import { peerFile, peerVersion } from '../contender.ts';
import { runSubjects } from './programs.ts';

const library = 'lmdb';
const open = {
  toWrite: 'library.open({ path })',
  toRead: 'library.open({ path, readOnly: true })',
};

runSubjects(
  { name: library, version: peerVersion(library), configuration: 'defaults' },
  peerFile('.'),
  [{ row: 'B+tree', library, open }],
);
