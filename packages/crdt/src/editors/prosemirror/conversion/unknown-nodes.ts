/**
 * Finds the stored nodes whose type an editor's schema lacks. The editor shows an unknown leaf block as
 * a text block, an unknown inline node as U+FFFC, and only the children of an unknown container. Its
 * user cannot see what an edit does to them, so from-prosemirror.ts refuses any edit that spans one, or
 * lies within one. An unknown inline node counts as its whole text block.
 */
import type { Schema } from 'prosemirror-model';
import type { Entry } from '../sequence/block-tree.ts';
import { NODE_MARK } from '../sequence/sequence.ts';
import type { ChangedBlocks } from './changed-blocks.ts';

/** Thrown before an edit is written. binding.ts catches it, and takes the edit back. */
export class UnknownNodeError extends Error {
  readonly type: string;

  constructor(type: string) {
    super(`the edit reaches a ${type}`);
    this.type = type;
  }
}

/** Returns the type of an unknown node that a change spans or lies within, if any. */
export function unknownTypeIn(
  schema: Schema,
  { old, around, previous }: ChangedBlocks,
): string | undefined {
  // A block that is inserted after `previous` lands in the innermost container that goes on after it.
  let last = previous?.entry;
  while (last?.parent && last.parent.children.at(-1) === last) last = last.parent;

  const entries = [last?.parent, ...[around, ...old].map((block) => block?.shown?.entry)];
  return entries.map((entry) => entry && unknownTypeOf(schema, entry)).find(Boolean);
}

/** Returns the unknown type of a block, of a container around it or of an inline node in it, if any. */
export function unknownTypeOf({ nodes, topNodeType }: Schema, entry: Entry): string | undefined {
  for (const { marks } of entry.line?.spans ?? []) {
    const node = marks[NODE_MARK];
    if (Array.isArray(node) && typeof node[0] === 'string' && !nodes[node[0]]) return node[0];
  }
  // A schema for a single line shows the first block as its top node, whatever its type.
  if (topNodeType.inlineContent) return undefined;
  for (let each: Entry | undefined = entry; each; each = each.parent) {
    // The root, and a block without a record, have no type.
    if (each.data.type !== '' && !nodes[each.data.type]) return each.data.type;
  }
  return undefined;
}
