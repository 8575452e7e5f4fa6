export {
  type SharedTextOptions,
  type SharedTextRoom,
  sharedText,
} from './editors/codemirror/shared-text.ts';
