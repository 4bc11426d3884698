import type { operations } from '../../api/schema.gen'
import { get } from '../../api/queries'

type Query<O extends 'listDrills' | 'listReports'> = operations[O]['parameters']['query']

/** Runs, without the details that only a run's own page shows. */
export const runsQuery = (query: Query<'listDrills'>) =>
  get('/drills', { params: { query: { brief: true, ...query } } })

/** The same for the reports of drills. */
export const reportsQuery = (query: Query<'listReports'>) =>
  get('/reports', { params: { query: { kind: 'drill', brief: true, ...query } } })

/** The reports in a chart of a plan's recovery times. `query` can move or widen the range. */
export const trendQuery = (plan?: string, query?: Query<'listReports'>) => ({
  ...reportsQuery({ plan, measured: true, limit: 20, ...query }),
  enabled: !!plan,
})
