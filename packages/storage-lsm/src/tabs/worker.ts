/** The default worker of `connectLsm`. */
import { serveLsm } from './serve.ts';

serveLsm();
