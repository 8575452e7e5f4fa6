import { defineConfig } from 'tsup';
// @boundaries-ignore how apps are built is decided once, at the root
import app from '../../scripts/build/app.ts';
import { PROGRAMS } from './programs.ts';

export default defineConfig(app(PROGRAMS));
