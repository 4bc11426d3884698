import type { Schemas } from '../../api/client'

export type Receiver = Schemas['Receiver']
type Email = NonNullable<Receiver['email']>
export type Kind = Schemas['ReceiverStatus']['kind']

interface KindSpec {
  label: string
  secret: string // what its secret is
  suffix: string // of a new secret's name
  needs?: 'secret' | 'url'
}

export const kinds: Record<Kind, KindSpec> = {
  pagerduty: { label: 'PagerDuty', secret: 'Integration key', suffix: 'key', needs: 'secret' },
  email: { label: 'Email', secret: 'Password', suffix: 'password' },
  slack: { label: 'Slack', secret: 'Incoming webhook URL', suffix: 'url', needs: 'secret' },
  teams: { label: 'Microsoft Teams', secret: 'Workflow URL', suffix: 'url', needs: 'secret' },
  discord: { label: 'Discord', secret: 'Webhook URL', suffix: 'url', needs: 'secret' },
  webhook: { label: 'Webhook', secret: 'Signing key', suffix: 'key', needs: 'url' },
  alertmanager: { label: 'Alertmanager', secret: 'Authorization header', suffix: 'authorization', needs: 'url' },
}

/** A secret in the form: the name of a stored one, or a new value, which takes precedence. */
export interface Secret {
  stored?: string
  value?: string
}

/** What the form holds. */
export interface Draft {
  name: string
  kind: Kind
  url: string
  secret: Secret
  ca: Secret
  email: Omit<Email, 'to'> & { to: string }
  route: Schemas['Route']
}

/** Returns the form for a new receiver. Only critical notifications wake somebody. */
export function blank(kind: Kind, name = ''): Draft {
  const route: Draft['route'] = { severities: kind === 'pagerduty' ? ['critical'] : ['critical', 'warning'] }
  return { name, kind, url: '', secret: {}, ca: {}, email: { host: '', from: '', to: '' }, route }
}

export function toDraft(r: Receiver): Draft {
  const kind = (Object.keys(kinds) as Kind[]).find((key) => r[key]) ?? 'webhook'
  const chat = r.slack ?? r.teams ?? r.discord
  const ref =
    chat?.url ?? r.webhook?.secret ?? r.pagerduty?.routingKey ?? r.alertmanager?.authorization ?? r.email?.password
  return {
    ...blank(kind, r.name),
    ...(r.email && { email: { ...r.email, to: r.email.to.join(', ') } }),
    url: (r.webhook ?? r.alertmanager ?? r.pagerduty)?.url ?? '',
    secret: { stored: ref?.secret },
    ca: { stored: r.email?.ca?.secret },
    route: r.route ?? {},
  }
}

export function isComplete({ name, kind, url, secret, email }: Draft): boolean {
  const hasSecret = !!(secret.stored || secret.value?.trim())
  if (!name) return false
  if (kind === 'email') return !!(email.host && email.from && email.to)
  return kinds[kind].needs === 'secret' ? hasSecret : !!url
}

/** Returns the receiver that a form describes, and its new secrets. Those get unused names, so none is replaced. */
export function fromDraft(draft: Draft, taken: string[]): { receiver: Receiver; secrets: Map<string, string> } {
  const secrets = new Map<string, string>()
  const refer = ({ stored, value }: Secret, suffix: string) => {
    if (!value?.trim()) return stored ? { secret: stored } : undefined

    const base = `${draft.name.slice(0, 45)}-${suffix}`
    let name = base
    for (let n = 2; taken.includes(name); n++) name = `${base}-${n}`
    secrets.set(name, value.trim())
    return { secret: name }
  }

  const secret = refer(draft.secret, kinds[draft.kind].suffix)
  const url = draft.url.trim() || undefined
  const to = draft.email.to.split(/[\s,;]+/).filter(Boolean)
  const settings = {
    webhook: { url, secret },
    slack: { url: secret },
    teams: { url: secret },
    discord: { url: secret },
    pagerduty: { routingKey: secret, url },
    alertmanager: { url, authorization: secret },
    email: { ...draft.email, to, password: secret, ca: refer(draft.ca, 'ca') },
  }[draft.kind]

  const filters = Object.entries(draft.route).filter(([, list]) => list.length > 0)
  const route = filters.length > 0 ? Object.fromEntries(filters) : undefined
  return { receiver: { name: draft.name, [draft.kind]: settings, route }, secrets }
}
