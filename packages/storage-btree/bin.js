#!/usr/bin/env node
// pnpm links a workspace's commands when it installs, which is before `dist` is built.
import './dist/bin.js';
