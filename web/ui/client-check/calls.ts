// Ordinary calls, as a user of the API writes them. `npm run client` compiles them against the types that
// openapi-typescript generates with its default options. They are never run.
import createClient from 'openapi-fetch'

import type { components, paths } from './schema.gen'

const client = createClient<paths>({ baseUrl: '/api/v1' })

export async function startDrill(): Promise<string | undefined> {
  const { data, error } = await client.POST('/drills', { body: { plan: 'weekly', reason: 'game day' } })
  return error ? error.detail : data.id
}

export async function awaitDrill(id: string): Promise<boolean | undefined> {
  const { data } = await client.GET('/drills/{id}', { params: { path: { id }, query: { until: 'finished' } } })
  return data?.finished && data.met
}

export async function readReport(id: string): Promise<string | undefined> {
  const { data } = await client.GET('/reports/{id}', { params: { path: { id } } })
  return data?.achieved
}

export async function readReportAsJUnit(id: string): Promise<string | undefined> {
  const { data } = await client.GET('/reports/{id}', {
    params: { path: { id } },
    headers: { Accept: 'application/xml' },
    parseAs: 'text',
  })
  return data
}

export async function explain(): Promise<string | undefined> {
  const { data } = await client.GET('/explain', {
    params: { query: { name: 'www.example.com', assume: ['down:region/us-east'] } },
  })
  return data?.distribution[0]?.answers[0]
}

export async function readConfig(): Promise<string[] | undefined> {
  const { data } = await client.GET('/config')
  return data?.pools?.map((pool) => pool.name)
}

export async function readZone(zone: string): Promise<number | undefined> {
  const { data } = await client.GET('/zones/{zone}', { params: { path: { zone } } })
  return data?.rrsets.length
}

export const drain = () =>
  client.POST('/controls', { body: { target: 'region/us-east', action: 'drain', reason: 'maintenance' } })

export const putMonitor = (name: string) =>
  client.PUT('/monitors/{name}', { params: { path: { name } }, body: { name, http: { path: '/healthz' } } })

export const putPool = (name: string) =>
  client.PUT('/pools/{name}', {
    params: { path: { name } },
    body: { name, region: 'us-east', monitor: 'web', endpoints: [{ name: 'a', address: '192.0.2.10' }] },
  })

export const putService = (name: string) =>
  client.PUT('/services/{name}', {
    params: { path: { name } },
    body: { name, ttl: 30, steer: { nearest: [{ pool: 'web-us' }, { pool: 'web-eu' }] } },
  })

export const putDrillPlan = (name: string) =>
  client.PUT('/drill-plans/{name}', {
    params: { path: { name } },
    body: { name, evacuate: ['region/us-east'], rto: '90s' },
  })

// @ts-expect-error The types still reject a body without its required field.
export const withoutName: components['schemas']['DrillPlan'] = { title: 'game day' }
