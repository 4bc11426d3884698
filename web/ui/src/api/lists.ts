import { get } from './queries'

const open = { params: { query: { open: true } } }

// The current part of each list that grows with the cluster's age.
export const openWindows = get('/windows', open)
export const openDrafts = get('/drafts', open)
export const runningDrills = get('/drills', open)
