import type { ReactNode } from 'react'

import { Go } from '../../shared/Go'

const links: [RegExp, (first: string, second: string) => ReactNode][] = [
  [
    /^get health --state (\w+)$/,
    (state) => (
      <Go to="/health" search={{ state }}>
        open Health
      </Go>
    ),
  ],
  [
    /^get health ([\w.-]+)\/([\w.-]+)$/,
    (pool, name) => (
      <Go to="/health/$pool/$name" params={{ pool, name }}>
        open the server
      </Go>
    ),
  ],
  [
    /^get health '?(\w[\w.:-]*|::[\w.:]+)'?$/,
    (q) => (
      <Go to="/health" search={{ q }}>
        open Health
      </Go>
    ),
  ],
  [
    /^server list$/,
    () => (
      <Go to="/health" search={{}}>
        open Health
      </Go>
    ),
  ],
  [
    /^drain '?([\d.]+|[\da-f]*:[\da-f:.]+)'?(?: --reason (?:"[^"]*"|'[^']*'|\S+))?$/,
    (address) => (
      <Go to="/" search={{ drain: `address/${address}` }}>
        preview the drain
      </Go>
    ),
  ],
  [
    /^explain '?([\w.*-]+)'?$/,
    (name) => (
      <Go to="/what-if" search={{ name }}>
        explain the answer
      </Go>
    ),
  ],
  [
    /^server list --service '?([\w.*-]+)'?$/,
    (name) => (
      <Go to="/services/$name" params={{ name }}>
        open the list of servers
      </Go>
    ),
  ],
  [/^get pools$/, () => <Go to="/pools">open Pools</Go>],
  [/^capacity$/, () => <Go to="/capacity">open Capacity</Go>],
  [/^safety$/, () => <Go to="/safety-rules">open Safety rules</Go>],
  [/^cluster (check|status)$/, () => <Go to="/cluster">open Cluster</Go>],
  [/^notify /, () => <Go to="/notifications">open Notifications</Go>],
  [/^zone secondary status$/, () => <Go to="/zones">open Zones</Go>],
  [
    /^failover show (\S+)$/,
    (id) => (
      <Go to="/drills/$id" params={{ id }}>
        open failover {id}
      </Go>
    ),
  ],
  [
    /^drill abort (\S+)$/,
    (id) => (
      <Go to="/drills/$id" params={{ id }}>
        open drill {id}
      </Go>
    ),
  ],
]

/** Returns a link to the page that does what a suggested command does, if there is one. */
export function commandLink(command = ''): ReactNode {
  for (const [pattern, link] of links) {
    const match = pattern.exec(command.replace(/^meridian /, ''))
    if (match) return link(match[1] ?? '', match[2] ?? '')
  }
  return undefined
}
