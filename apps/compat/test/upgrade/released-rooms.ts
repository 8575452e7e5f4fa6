/** What the tests of rooms take from a release. */
export { Document, text } from '@ds/crdt/document';
export { joinRoom, Rooms } from '@ds/crdt/rooms';
