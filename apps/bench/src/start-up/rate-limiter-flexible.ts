import { peerFile, peerVersion } from '../contender.ts';
import { runSubjects } from './programs.ts';

const library = 'rate-limiter-flexible';

runSubjects(
  { name: library, version: peerVersion(library), configuration: 'defaults' },
  peerFile('.'),
  [{ row: 'limiter', library }],
);
