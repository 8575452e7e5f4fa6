/**
 * Makes `anchorAt` and `positionOf` work for the blocks of a `content()` field.
 *
 * An *anchor* names a position by a stored character beside it, so it stays in place through other
 * edits. The user gives and gets a position as a path in `document.value` and an offset, such as
 * `['body', 2, 'children', 0, 'text']` and 5. But the text of a block, its *line*, is not stored under
 * that path. It consists of *runs* of characters in the field's stored texts, the *strands*
 * (sequence.ts). This file translates between the two.
 */
import { argument, integer } from '@ds/internal';
import type { DocumentParts } from '../../../document/api/document.ts';
import { anchorIn, type DerivedTexts } from '../../../document/bindings/anchor.ts';
import { namesOf, type Path, pathOf } from '../../../document/state/document-change.ts';
import type { Entry, Line } from '../sequence/block-tree.ts';
import { indexOf } from '../sequence/sequence.ts';
import type { Layout } from './layout.ts';

/** Returns an anchor for an offset in a line, or undefined if the line is shorter. */
export function anchorInLine(
  parts: DocumentParts,
  { open, runs }: Line,
  offset: number,
  side: 'left' | 'right',
): string | undefined {
  // The start of a line is the position after its opening delimiter, which even a blank line has.
  if (offset === 0 && open) {
    return anchorIn(parts, open.strand, indexOf(parts.state, open) + 1, side);
  }
  let rest = offset;
  for (const run of runs) {
    if (rest <= run.length) {
      return anchorIn(parts, run.strand, indexOf(parts.state, run) + rest, side);
    }
    rest -= run.length;
  }
  return undefined;
}

/** Returns the two translations for one field. The document asks each of its fields in turn. */
export function blockAnchors(layout: Layout): DerivedTexts {
  const fieldPath = (): Path | undefined => {
    const prefix = pathOf(layout.state, layout.owner);
    return prefix && [...prefix, ...namesOf(layout.start.strand.key)];
  };

  return {
    anchorAt(parts, path, position, side) {
      const prefix = fieldPath();
      const isInField = prefix?.every((step, nth) => step === path[nth]);
      if (!prefix || !isInField) return undefined;

      // The rest of the path is an index, then 'children' and an index for each level, and then 'text'.
      let entry: Entry | undefined = layout.update().root;
      for (const step of path.slice(prefix.length, -1)) {
        if (step !== 'children') {
          entry = typeof step === 'number' ? entry?.children[step] : undefined;
        }
      }
      const line = path.at(-1) === 'text' ? entry?.line : undefined;
      if (line === undefined) throw new RangeError(`${path.join('.')} is not a text field`);

      const length = line.runs.reduce((sum, run) => sum + run.length, 0);
      argument('anchorAt: the position', position, integer(0, length));
      return anchorInLine(parts, line, position, side);
    },

    placeOf(strand, index) {
      const prefix = fieldPath();
      if (prefix === undefined || !layout.update().has(strand)) return undefined;
      const found = layout.locate(strand, index);
      // Null says that the anchor belongs to this field, but that its block is gone.
      if (found === undefined) return null;

      const steps: (string | number)[] = ['text'];
      for (let { entry } = found.line; entry.parent; entry = entry.parent) {
        steps.unshift('children', entry.parent.children.indexOf(entry));
      }
      // The top-level blocks are the field itself, so their path has no 'children'.
      return { path: [...prefix, ...steps.slice(1)], position: found.offset };
    },
  };
}
