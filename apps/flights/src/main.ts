#!/usr/bin/env node
/** `npm run demo -- flights`. */
export {};
