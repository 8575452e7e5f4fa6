import { Clock } from "@ds/clock";
import { KvProblem } from "@ds/kv";
import { NodeId, Unsubscribe } from "@ds/transport";
