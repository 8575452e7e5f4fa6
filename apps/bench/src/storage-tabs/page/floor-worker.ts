import { openOneFile } from '../../storage-browser/page/one-file.ts';

await openOneFile();
globalThis.postMessage('open');
