import IconActivity from '@tabler/icons-react/dist/esm/icons/IconActivityHeartbeat.mjs'
import IconBell from '@tabler/icons-react/dist/esm/icons/IconBell.mjs'
import IconCapacity from '@tabler/icons-react/dist/esm/icons/IconGauge.mjs'
import IconChange from '@tabler/icons-react/dist/esm/icons/IconGitPullRequest.mjs'
import IconCluster from '@tabler/icons-react/dist/esm/icons/IconServer2.mjs'
import IconControls from '@tabler/icons-react/dist/esm/icons/IconHandStop.mjs'
import IconDrill from '@tabler/icons-react/dist/esm/icons/IconFlame.mjs'
import IconIncidents from '@tabler/icons-react/dist/esm/icons/IconUrgent.mjs'
import IconKey from '@tabler/icons-react/dist/esm/icons/IconKey.mjs'
import IconMonitors from '@tabler/icons-react/dist/esm/icons/IconRadar2.mjs'
import IconPools from '@tabler/icons-react/dist/esm/icons/IconStack2.mjs'
import IconQueries from '@tabler/icons-react/dist/esm/icons/IconListSearch.mjs'
import IconRegions from '@tabler/icons-react/dist/esm/icons/IconMapPin.mjs'
import IconSafety from '@tabler/icons-react/dist/esm/icons/IconShieldCheck.mjs'
import IconServices from '@tabler/icons-react/dist/esm/icons/IconRoute.mjs'
import IconTemplates from '@tabler/icons-react/dist/esm/icons/IconTemplate.mjs'
import IconWhatIf from '@tabler/icons-react/dist/esm/icons/IconHelpHexagon.mjs'
import IconWorld from '@tabler/icons-react/dist/esm/icons/IconWorld.mjs'
import IconZones from '@tabler/icons-react/dist/esm/icons/IconDatabase.mjs'

/** The pages, in the order of the sidebar. `key` goes there after g. */
export const pages = [
  { to: '/', label: 'Overview', key: 'o', icon: IconWorld, about: 'Traffic, problems and planned work' },
  { to: '/health', label: 'Health', key: 'h', icon: IconActivity, about: 'Which servers are up or down' },
  { to: '/incidents', label: 'Incidents', key: 'i', icon: IconIncidents, about: 'Failures, and what they did to clients' },
  { to: '/controls', label: 'Drains', key: 'x', icon: IconControls, about: 'Drain, limit or force traffic by hand' },
  { to: '/services', label: 'Services', key: 's', icon: IconServices, about: 'Hostnames and where their traffic goes' },
  { to: '/pools', label: 'Pools', key: 'p', icon: IconPools, about: 'Groups of servers' },
  { to: '/regions', label: 'Regions', key: 'r', icon: IconRegions, about: 'Where your servers run' },
  { to: '/monitors', label: 'Monitors', key: 'm', icon: IconMonitors, about: 'Health checks' },
  { to: '/templates', label: 'Templates', key: 't', icon: IconTemplates, about: 'Routing rules that several services share' },
  { to: '/zones', label: 'Zones', key: 'z', icon: IconZones, about: 'Records, secondary zones, transfers and TSIG keys' },
  { to: '/changes', label: 'Changes', key: 'c', icon: IconChange, about: 'Drafts, history, rollback and audit log' },
  { to: '/what-if', label: 'What-if', key: 'w', icon: IconWhatIf, about: 'Which answer a client gets, and why' },
  { to: '/capacity', label: 'Capacity', key: 'l', icon: IconCapacity, about: 'Predicted load if a region or provider fails' },
  { to: '/drills', label: 'Drills, failovers', key: 'd', icon: IconDrill, about: 'Plans, their drills and real failovers, and reports' },
  { to: '/safety-rules', label: 'Safety rules', key: 'f', icon: IconSafety, about: 'Rules that block risky drains and changes' },
  { to: '/cluster', label: 'Cluster', key: 'n', icon: IconCluster, about: 'Meridian’s nodes, their leader and replication lag' },
  { to: '/queries', label: 'Queries', key: 'q', icon: IconQueries, about: 'A live sample of DNS queries' },
  { to: '/notifications', label: 'Notifications', key: 'b', icon: IconBell, about: 'Where alerts are sent' },
  { to: '/access', label: 'Access', key: 'a', icon: IconKey, about: 'Users, tokens, single sign-on, geographic data' },
] as const

/** The forms that the command palette offers. */
export const creators: readonly { label: string; to: string; search?: Record<string, string> }[] = [
  ...['service', 'pool', 'monitor', 'region'].map((kind) => ({ label: `New ${kind}`, to: `/new/${kind}` })),
  { label: 'New drill', to: '/drills/new' },
  { label: 'New template', to: '/new/template' },
  { label: 'New safety rule', to: '/new/safety-rule' },
  { label: 'New secondary zone', to: '/new/secondary-zone' },
  { label: 'New outgoing transfer', to: '/new/zone-transfer' },
]
