/** The default worker of `connectBtree`. */
import { serveBtree } from './serve.ts';

serveBtree();
