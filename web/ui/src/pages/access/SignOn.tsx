import { ActionIcon, Button, Checkbox, Group, Select, Stack, TagsInput, Text, TextInput } from '@mantine/core'
import IconTrash from '@tabler/icons-react/dist/esm/icons/IconTrash.mjs'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import { type Schemas, read, write } from '../../api/client'
import { problemOf } from '../../api/problem'
import { get, useWrite } from '../../api/queries'
import { writeAsSeen } from '../../api/seen'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, CopyAs } from '../../shared/CopyAs'
import { EmptyState } from '../../shared/EmptyState'
import { ErrorBox } from '../../shared/ErrorBox'
import { Loaded } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { useSeen } from '../../shared/useSeen'
import { FormButton, roles } from './Form'

type OIDC = Schemas['OIDC']
const reread = () => read('/access/oidc')

export default function SignOn() {
  const oidc = useQuery({ ...get('/access/oidc'), retry: false })
  const none = oidc.error && problemOf(oidc.error).status === 404
  const [seen, remember] = useSeen(oidc.data)
  const remove = useWrite((reason: string) => writeAsSeen({ seen: seen!, reread }, ({ etag }) => write('delete', '/access/oidc', {} as never, { etag, reason })))
  if (none) { // what was there before it was ended is still in the query
    return (
      <EmptyState title="No single sign-on" command="meridian oidc set -f oidc.yaml" action={<Edit />}>
        Let people log in through an OpenID Connect provider, with roles assigned by group or e-mail address. Password logins keep working.
      </EmptyState>
    )
  }
  return (
    <Loaded of={oidc}>
      {({ body, etag }) => (
        <Panel title="OpenID Connect" actions={(
          <Group gap="xs">
            <Edit of={body} etag={etag} />
            <ConfirmAction label="Turn off" title={`Turn off single sign-on with ${body.issuer}?`} does={(why) => ({ curl: { method: 'DELETE', path: '/access/oidc', reason: why }, cli: `oidc delete${because(why)}` })} needs="admin" onOpen={remember} run={(reason) => remove.mutateAsync(reason)}>
              <Text size="sm">This logs out everyone who used this provider, and nobody can log in through it any more. Local users and tokens keep working.</Text>
            </ConfirmAction>
            <CopyAs curl={{ path: '/access/oidc' }} cli="oidc show" json={body} />
          </Group>
        )}>
          <dl className="facts">
            {[['Issuer', body.issuer], ['Client ID', body.clientID], ['Client secret', body.clientSecret ? `stored as ${body.clientSecret.secret}` : 'none'], ['Redirect URL', body.redirectURL], ['Scopes', body.scopes?.join(' ') ?? 'openid email profile'],
              ['Groups claim', body.groupsClaim ?? 'groups'], ['Domains', body.domains?.join(', ') ?? 'all']].map(([k, v]) => <div key={k}><dt>{k}</dt><dd>{v}</dd></div>)}
          </dl>
          <Text size="xs" fw={600} c="dimmed" mt="md" mb={4}>Role mapping (first match wins)</Text>
          <ol style={{ margin: 0, paddingLeft: 22, fontSize: 13 }}>
            {body.roles.map((r, i) => <li key={i}>{r.group !== undefined ? 'group' : 'e-mail'} <b className="mono">{r.group ?? r.email}</b>: {r.role}{r.limits ? `, limited to ${r.limits.join(', ')}` : ''}</li>)}
          </ol>
        </Panel>
      )}
    </Loaded>
  )
}

const empty = (): OIDC => ({ issuer: '', clientID: '', redirectURL: `${location.origin}/api/v1/auth/oidc/callback`, roles: [{ group: '', role: 'viewer' }] })

function Edit({ of, etag }: { of?: OIDC; etag?: string }) {
  const [v, setV] = useState<OIDC>(of ?? empty())
  const set = (p: Partial<OIDC>) => setV({ ...v, ...p })
  const secrets = useQuery({ ...get('/secrets'), retry: false })
  const names = (secrets.data?.body.items ?? []).map((s) => s.name)
  const row = (i: number, p: Partial<OIDC['roles'][number]>) => set({ roles: v.roles.map((r, j) => (i === j ? { ...r, ...p } : r)) })
  const send = (reason: string, base?: string) => write('put', '/access/oidc', { body: v } as never, { etag: base, reason })
  const [seen, remember] = useSeen(of && { body: of, etag })
  const save = useWrite((reason: string) => (seen ? writeAsSeen({ seen, reread }, (base) => send(reason, base.etag)) : send(reason)))
  const missing = !v.issuer || !v.clientID || !v.redirectURL || v.roles.length === 0 || v.roles.some((r) => !(r.group ?? r.email))
  return (
    <FormButton label={of ? 'Edit' : 'Set up'} title="Log in with OpenID Connect" button={of ? undefined : { variant: 'filled' }} missing={missing} save={(reason) => save.mutateAsync(reason)} onOpen={() => { setV(of ?? empty()); remember() }}>
      <TextInput label="Issuer" placeholder="https://login.example.com" value={v.issuer} onChange={(e) => set({ issuer: e.currentTarget.value })} required spellCheck={false} data-autofocus />
      <Group grow align="flex-start">
        <TextInput label="Client ID" value={v.clientID} onChange={(e) => set({ clientID: e.currentTarget.value })} required spellCheck={false} />
        <Select label="Client secret" description="Store the client secret with the command meridian secret set, then choose it here. Do not use this secret for anything else." data={names} value={v.clientSecret?.secret ?? null} onChange={(s) => set({ clientSecret: s ? { secret: s } : undefined })} clearable inputWrapperOrder={['label', 'input', 'description']} clearButtonProps={{ 'aria-label': 'No secret' }} />
      </Group>
      <ErrorBox error={secrets.error} title="Could not load secrets" />
      <TextInput label="Redirect URL" value={v.redirectURL} onChange={(e) => set({ redirectURL: e.currentTarget.value })} required spellCheck={false} />
      <Group grow align="flex-start">
        <TextInput label="Groups claim" placeholder="groups" value={v.groupsClaim ?? ''} onChange={(e) => set({ groupsClaim: e.currentTarget.value || undefined })} spellCheck={false} />
        <TagsInput label="Allowed domains" placeholder={v.domains?.length ? '' : 'all'} value={v.domains ?? []} onChange={(d) => set({ domains: d.length ? d : undefined })} />
      </Group>
      <Checkbox label="Trust an e-mail address even if the provider does not say whether it is verified" checked={v.trustEmail ?? false} onChange={(e) => set({ trustEmail: e.currentTarget.checked || undefined, trustEmailWithoutUserInfo: undefined })} />
      {v.trustEmail && (
        <Checkbox
          ml="xl"
          label="Also trust it if the request to UserInfo fails, as with AD FS"
          description="Only the ID token can then mark an address unverified."
          checked={v.trustEmailWithoutUserInfo ?? false}
          onChange={(e) => set({ trustEmailWithoutUserInfo: e.currentTarget.checked || undefined })}
        />
      )}
      <Stack gap={6}>
        <Text size="sm" fw={500}>Role mapping (first match wins)</Text>
        {v.roles.map((r, i) => (
          <Group key={i} gap="xs">
            <Select aria-label={`Match by, ${i + 1}`} data={['group', 'e-mail']} value={r.email !== undefined ? 'e-mail' : 'group'} allowDeselect={false} w={100} onChange={(k) => row(i, k === 'group' ? { group: r.email ?? '', email: undefined } : { email: r.group ?? '', group: undefined })} />
            <TextInput aria-label={`Group or e-mail, ${i + 1}`} value={r.email ?? r.group ?? ''} onChange={(e) => row(i, r.email !== undefined ? { email: e.currentTarget.value } : { group: e.currentTarget.value })} style={{ flex: '1 1 150px' }} spellCheck={false} />
            <Select aria-label={`Role, ${i + 1}`} data={[...roles]} value={r.role} allowDeselect={false} w={110} onChange={(role) => row(i, { role: role as OIDC['roles'][number]['role'] })} />
            <ActionIcon variant="subtle" color="gray" aria-label={`Remove mapping ${i + 1}`} disabled={v.roles.length === 1} onClick={() => set({ roles: v.roles.filter((_, j) => j !== i) })}><IconTrash size={16} /></ActionIcon>
          </Group>
        ))}
        <Group><Button size="compact-sm" variant="default" onClick={() => set({ roles: [...v.roles, { group: '', role: 'viewer' }] })}>Add mapping</Button></Group>
      </Stack>
      {of && <Text size="xs" c="dimmed">Saving logs out everyone who used single sign-on, so the new roles take effect.</Text>}
    </FormButton>
  )
}
