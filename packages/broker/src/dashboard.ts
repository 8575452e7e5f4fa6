/** The dashboard as a request handler for `node:http` and Express. */
export {
  type DashboardOptions,
  type DashboardRequest,
  type DashboardResponse,
  dashboard,
} from './dashboard/handler.ts';
