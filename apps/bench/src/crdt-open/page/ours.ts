import { openDocument } from '@ds/crdt/browser';
import { text } from '@ds/crdt/document';
import { visit } from './visit.ts';

const open = () => openDocument({ name: 'a', schema: { text: text() } });

await visit(
  async (history) => {
    const tab = await open();
    tab.document.apply(history);
    await tab.close();
    // Its transactions follow the write of the image, which is then complete.
    await (await open()).close();
  },
  async () => {
    const { document } = await open();
    const shown = document.value.text;
    document.change((draft) => draft.text.insert(300, 'x'));
    return shown;
  },
);
