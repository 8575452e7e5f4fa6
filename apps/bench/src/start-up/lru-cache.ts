import { peerFile, peerVersion } from '../contender.ts';
import { runSubjects } from './programs.ts';

const library = 'lru-cache';

runSubjects(
  { name: library, version: peerVersion(library), configuration: 'defaults' },
  peerFile('.'),
  [{ row: 'cache', library }],
);
