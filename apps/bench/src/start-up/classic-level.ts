import { peerFile, peerVersion } from '../contender.ts';
import { runSubjects } from './programs.ts';

const library = 'classic-level';
const opening = "new library.ClassicLevel(path, { valueEncoding: 'json' })";

runSubjects(
  {
    name: library,
    version: peerVersion(library),
    configuration: 'JSON values; it has no read-only mode',
  },
  peerFile('.'),
  [{ row: 'LSM tree', library, open: { toWrite: opening, toRead: opening } }],
);
