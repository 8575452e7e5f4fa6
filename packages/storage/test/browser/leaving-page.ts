/** A page whose worker holds a file system, and which follows a link when the first tab says so. */
import { openOpfsFileSystem } from '../../src/browser.ts';

if (!('document' in globalThis)) {
  const fileSystem = await openOpfsFileSystem({ name: 'links' });
  fileSystem.open('note', { mode: 'create' }).close();
  await fileSystem.syncDirectory('/');
  postMessage('opened');
} else if (location.search === '') {
  new Worker('/leaving.js', { type: 'module' }).onmessage = () => {
    const tabs = new BroadcastChannel('tabs');
    tabs.postMessage('opened');
    tabs.onmessage = () => {
      tabs.close();
      location.search = 'away';
    };
  };
}
