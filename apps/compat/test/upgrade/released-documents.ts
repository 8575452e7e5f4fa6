/** What the tests of saved documents take from a release, in Node and in a page. */
export { openDocument } from '@ds/crdt/browser';
export { Document, pruning, text } from '@ds/crdt/document';
export { joinRoom, Rooms } from '@ds/crdt/rooms';
