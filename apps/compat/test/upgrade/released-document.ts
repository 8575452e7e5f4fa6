/** The entry that is bundled against a release, for documents.heavy.test.ts. */
export * from '@ds/crdt/document';
