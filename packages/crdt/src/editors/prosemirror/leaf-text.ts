/** The text of a leaf in the tree of blocks, which drafts edit until an editor restructures it. */
import type { RichTextDraft } from '../../document/fields/rich-text.ts';
import type { Type } from '../../document/fields/schema.ts';
import { strict } from '../../document/fields/strict-draft.ts';
import { STRUCTURE } from './sequence.ts';

type AnyType = Type<unknown, unknown, unknown>;

/** Makes a rich text store block delimiters as U+FFFD. They would otherwise split the block. */
export function withoutDelimiters(type: AnyType): AnyType {
  return {
    bind(name, depth) {
      const field = type.bind(name, depth);
      return {
        read: (state, item, before) => field.read(state, item, before),

        draft(transaction, item): RichTextDraft<string> {
          const draft = field.draft(transaction, item) as RichTextDraft<string>;
          return strict<RichTextDraft<string>>({
            get length() {
              return draft.length;
            },
            toString: () => draft.toString(),
            insert: (position, text) => draft.insert(position, replaced(text)),
            delete: (...given) => draft.delete(...given),
            set: (text) => draft.set(replaced(text)),
            mark: (...given) => draft.mark(...given),
          });
        },

        assign(transaction, item, value) {
          const given = Array.isArray(value)
            ? value.map((span) => ({ ...span, text: replaced(span?.text) }))
            : replaced(value);
          field.assign(transaction, item, given);
        },
      };
    },
  };
}

/** Leaves anything but a string as it is, for the field to reject. */
function replaced<Given>(text: Given): Given {
  return typeof text === 'string' ? (text.replace(STRUCTURE, '\uFFFD') as Given) : text;
}
