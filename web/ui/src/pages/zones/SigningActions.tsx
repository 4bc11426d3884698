import { Select, Text } from '@mantine/core'
import { useState } from 'react'

import { type Schemas, write } from '../../api/client'
import { useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, shell } from '../../shared/CopyAs'
import { useSeen } from '../../shared/useSeen'
import { type Dnssec, algorithms, denials } from './signing'

interface Props {
  status: Dnssec
  etag?: string
}

function Choice<T extends string>({
  label,
  hint,
  options,
  value,
  set,
}: {
  label: string
  hint?: string
  options: Record<string, string>
  value: T
  set: (v: T) => void
}) {
  const data = Object.entries(options).map(([key, text]) => ({ value: key, label: text }))
  return (
    <Select
      label={label}
      description={hint}
      data={data}
      value={value}
      allowDeselect={false}
      onChange={(v) => set(v as T)}
    />
  )
}

/** Signs a zone, cancels its unsigning, or changes its policy. */
export function Sign({ status, etag }: Props) {
  const { zone, state } = status
  const [chosen, setChosen] = useState<Partial<Schemas['SigningPolicy']>>({})
  const body = { ...status.policy, ...chosen, name: zone } as Schemas['SigningPolicy']
  const [seen, remember] = useSeen(etag)
  const sign = useWrite((reason: string) =>
    write('put', '/zones/{zone}/dnssec', { params: { path: { zone } }, body }, { etag: seen, reason }),
  )
  const flags = Object.entries(chosen)
    .map(([flag, value]) => ` --${flag} ${value as string}`)
    .join('')
  const fresh = state === 'unsigned'
  const leaving = state === 'leaving'
  const label = fresh ? 'Sign' : leaving ? 'Keep signing' : 'Change settings'
  return (
    <ConfirmAction
      label={label}
      title={`${label}${fresh || leaving ? '' : ' of'} ${zone}?`}
      needs="editor"
      reason="optional"
      danger={false}
      button={fresh ? { variant: 'filled' } : undefined}
      run={sign.mutateAsync}
      onOpen={() => {
        setChosen({})
        remember()
      }}
      does={(reason) => ({
        curl: { method: 'PUT', path: `/zones/${zone}/dnssec`, body, reason },
        cli: `zone sign ${shell(zone)}${flags}${because(reason)}`,
      })}
    >
      <Text size="sm">
        {fresh
          ? 'Nodes start signing at once. This page shows the DS record when it is safe to give to your registrar.'
          : 'If you change the algorithm or the kind of keys, Meridian replaces the zone’s keys step by step (a rollover).'}
      </Text>
      <Choice
        label="Algorithm"
        options={algorithms}
        value={String(body.algorithm ?? status.keys.at(-1)?.algorithm ?? 'ecdsap256sha256')}
        set={(algorithm) => setChosen({ ...chosen, algorithm })}
      />
      <Choice
        label="Keys"
        options={{ combined: 'One combined key', split: 'A KSK and a ZSK' }}
        value={body.keys ?? (isSplit(status) ? 'split' : 'combined')}
        set={(keys) => setChosen({ ...chosen, keys })}
      />
      <Choice
        label="Denial of existence"
        hint="This is how Meridian proves that a name does not exist. NSEC is the cheapest method, but lets anyone list the zone's names."
        options={denials}
        value={body.denial ?? (status.denial as typeof body.denial) ?? 'nsec3'}
        set={(denial) => setChosen({ ...chosen, denial })}
      />
    </ConfirmAction>
  )
}

const isSplit = (status: Dnssec) => status.keys.some((k) => k.role === 'zsk' && !k.retiring)

export function Roll({ status, etag }: Props) {
  const { zone, state } = status
  const [role, setRole] = useState<'zsk' | 'ksk'>('zsk')
  const body = isSplit(status) ? { role } : {}
  const [seen, remember] = useSeen(etag)
  const roll = useWrite((reason: string) =>
    write('post', '/zones/{zone}/dnssec/rollovers', { params: { path: { zone } }, body }, { etag: seen, reason }),
  )
  return (
    <ConfirmAction
      label="Roll key"
      title={`Replace a key of ${zone}?`}
      needs="editor"
      reason="optional"
      danger={false}
      run={roll.mutateAsync}
      onOpen={remember}
      refused={
        state === 'secure' || state === 'waiting-for-ds' ? undefined : `Wait until the zone has finished ${state}.`
      }
      does={(reason) => ({
        curl: { method: 'POST', path: `/zones/${zone}/dnssec/rollovers`, body, reason },
        cli: `zone key roll ${shell(zone)}${body.role ? ` --${body.role}` : ''}${because(reason)}`,
      })}
    >
      {body.role && (
        <Choice
          label="Key"
          options={{ zsk: 'Zone-signing key (ZSK)', ksk: 'Key-signing key (KSK)' }}
          value={role}
          set={setRole}
        />
      )}
      <Text size="sm">
        The zone stays valid throughout.{' '}
        {body.role === 'zsk'
          ? 'You need not do anything else.'
          : 'This page tells you when to change the DS record at your registrar.'}
      </Text>
    </ConfirmAction>
  )
}

/** Ends the wait for delegated servers that fail or cannot be checked. */
export function OverrideWait({ status: { zone, waiting }, etag }: Props) {
  const [seen, remember] = useSeen(etag)
  const override = useWrite((reason: string) =>
    write('post', '/zones/{zone}/dnssec/override', { params: { path: { zone } } }, { etag: seen, reason }),
  )
  return (
    <ConfirmAction
      label="Stop waiting"
      title={`Stop waiting for the nameservers of ${zone}?`}
      needs="admin"
      type={zone}
      run={override.mutateAsync}
      onOpen={remember}
      does={(reason) => ({
        curl: { method: 'POST', path: `/zones/${zone}/dnssec/override`, reason },
        cli: `zone override-wait ${shell(zone)}${because(reason)}`,
      })}
    >
      {waiting && (
        <Text size="sm" className="anywhere">
          Meridian is waiting for {waiting}.
        </Text>
      )}
      <Text size="sm">
        Continue only if you are sure that these nameservers work correctly. For example, a firewall may simply be
        blocking Meridian’s checks. If one of the nameservers does not sign with the zone’s keys, validating resolvers
        will reject the zone.
      </Text>
    </ConfirmAction>
  )
}

export function Unsign({ status: { zone }, etag }: Props) {
  const [seen, remember] = useSeen(etag)
  const unsign = useWrite((reason: string) =>
    write('delete', '/zones/{zone}/dnssec', { params: { path: { zone } } }, { etag: seen, reason }),
  )
  return (
    <ConfirmAction
      label="Unsign"
      title={`Turn off DNSSEC for ${zone}?`}
      needs="editor"
      type={zone}
      run={unsign.mutateAsync}
      onOpen={remember}
      does={(reason) => ({
        curl: { method: 'DELETE', path: `/zones/${zone}/dnssec`, reason },
        cli: `zone unsign ${shell(zone)}${because(reason)}`,
      })}
    >
      <Text size="sm">
        Meridian keeps signing until the DS record is gone from the parent and from resolver caches. It then deletes the
        keys.
      </Text>
    </ConfirmAction>
  )
}
