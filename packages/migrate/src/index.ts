export { MigrateError, type MigrateErrorCode, type MigrateErrorOptions } from './errors.ts';
export { convertNotesStore } from './text/notes-store.ts';
export { convertSavedText } from './text/saved-text.ts';
export { convertTextUpdate } from './text/update.ts';
