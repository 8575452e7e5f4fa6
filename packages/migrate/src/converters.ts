import type { Converter } from './converter.ts';
import { engineConverter } from './engines/converter.ts';
import { raftConverter } from './raft/converter.ts';
import { notesConverter } from './text/notes-directory.ts';
import { savedTextConverter } from './text/saved-text-files.ts';

/**
 * Every converter, in order of precedence: files claimed by one are hidden from those after it.
 * Formats that are stored inside an engine therefore come before the engines.
 */
export const CONVERTERS: readonly Converter[] = [
  // Raft logs, state machines and kv-store directories
  raftConverter,
  // Saved texts and the notes server's data
  savedTextConverter,
  notesConverter,
  // Storage engines
  engineConverter,
];
