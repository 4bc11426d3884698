import { Group, PasswordInput, Stack, Switch, Text, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useMemo, useState } from 'react'

import { type Schemas, write } from '../../api/client'
import { get, useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, CopyAs, shell } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { Loaded } from '../../shared/Page'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { FormButton, RoleFields } from './Form'

type User = Schemas['User']
const route = getRouteApi('/app/access')
const small = { size: 'compact-xs' } as const

export default function Users() {
  const { q } = route.useSearch()
  const navigate = route.useNavigate()
  const users = useQuery({ ...get('/users'), retry: false })
  const columns = useMemo<Column<User>[]>(() => [
    { key: 'name', title: 'User', width: 'minmax(130px, 1fr)', sort: (u) => u.name, text: (u) => u.name, cell: (u) => <b className="mono">{u.name}</b> },
    { key: 'role', title: 'Role', width: '90px', sort: (u) => u.role, text: (u) => u.role, cell: (u) => u.role },
    { key: 'scopes', title: 'Limited to', long: true, width: 'minmax(120px, 1.2fr)', text: (u) => (u.scopes ?? []).join(' '), cell: (u) => u.scopes?.length ? <span className="mono" title={u.scopes.join('\n')}>{u.scopes.join(', ')}</span> : <Text span size="sm" c="dimmed">not limited</Text> },
    { key: 'state', title: 'State', width: '110px', sort: (u) => String(u.disabled), cell: (u) => <StatusBadge state={u.disabled ? 'drained' : 'up'} word={u.disabled ? 'disabled' : 'active'} /> },
    { key: 'sessions', title: 'Sessions', width: '84px', align: 'right', sort: (u) => u.sessions, cell: (u) => <span className="num">{u.sessions}</span> },
    { key: 'password', title: 'Password set', width: '128px', sort: (u) => u.passwordAt ?? '', cell: (u) => u.passwordAt && <Time at={u.passwordAt} /> },
    { key: 'act', title: '', width: '210px', align: 'right', cell: (u) => <Group gap={6} justify="flex-end" wrap="nowrap"><Change user={u} /><Password user={u} /><Remove user={u} /></Group> },
  ], [])
  return (
    <Loaded of={users}>
      {({ body }) => body.items.length === 0
        ? <EmptyState title="No users yet" command="meridian user add anna --role operator" action={<Make />}>Users log in with a password. Scripts use tokens instead. With single sign-on, you do not need to create users.</EmptyState>
        : <DataTable label="Users" rows={body.items} columns={columns} id={(u) => u.name} sortBy={{ key: 'name' }} tools={<><Make /><CopyAs curl={{ path: '/users' }} cli="user list" json={body} /></>}
            filter={{ value: q ?? '', set: (v) => void navigate({ search: (old) => ({ ...old, q: v || undefined }), replace: true }), placeholder: 'User' }} />}
    </Loaded>
  )
}

function Make() {
  const [name, setName] = useState('')
  const [password, setPassword] = useState('')
  const [role, setRole] = useState<string>('viewer')
  const [scopes, setScopes] = useState<string[]>([])
  const make = useWrite((reason: string) => write('post', '/users', { body: { name, role, password, ...(scopes.length ? { scopes } : {}) } } as never, { reason }))
  return (
    <FormButton label="New user" title="New user" button={{ variant: 'filled' }} action="Create" missing={!name.trim() || password.length < 12} save={(reason) => make.mutateAsync(reason)} onOpen={() => { setName(''); setPassword('') }}>
      <TextInput label="Name" description="Letters, digits, dots, dashes and underscores" value={name} onChange={(e) => setName(e.currentTarget.value)} required spellCheck={false} autoComplete="off" data-autofocus />
      <PasswordInput label="Password" description="At least 12 characters" value={password} onChange={(e) => setPassword(e.currentTarget.value)} required autoComplete="new-password" error={password && password.length < 12 ? `Too short: add ${12 - password.length} more` : undefined} />
      <RoleFields {...{ role, setRole, scopes, setScopes }} />
    </FormButton>
  )
}

function Change({ user }: { user: User }) {
  const [role, setRole] = useState<string>(user.role)
  const [scopes, setScopes] = useState<string[]>(user.scopes ?? [])
  const [disabled, setDisabled] = useState(user.disabled)
  const save = useWrite((reason: string) => write('patch', '/users/{name}', { params: { path: { name: user.name } }, body: { role, ...(scopes.length ? { scopes } : {}), disabled } } as never, { reason }))
  return (
    <FormButton label="Edit" title={<>Edit <span className="mono">{user.name}</span></>} button={small} save={(reason) => save.mutateAsync(reason)} onOpen={() => { setRole(user.role); setScopes(user.scopes ?? []); setDisabled(user.disabled) }}>
      <RoleFields {...{ role, setRole, scopes, setScopes }} />
      <Switch label="Disable this user" description={`This blocks the user from logging in, and ends ${user.sessions} open session${user.sessions === 1 ? '' : 's'} on every node.`} checked={disabled} onChange={(e) => setDisabled(e.currentTarget.checked)} />
    </FormButton>
  )
}

function Password({ user }: { user: User }) {
  const [password, setPassword] = useState('')
  const save = useWrite((reason: string) => write('patch', '/users/{name}', { params: { path: { name: user.name } }, body: { password } } as never, { reason }))
  return (
    <FormButton label="Password" title={<>Set a new password for <span className="mono">{user.name}</span></>} button={small} missing={password.length < 12} save={(reason) => save.mutateAsync(reason)} onOpen={() => setPassword('')}>
      <Stack gap="xs">
        <PasswordInput label="Password" description="At least 12 characters" value={password} onChange={(e) => setPassword(e.currentTarget.value)} autoComplete="new-password" required data-autofocus />
        <Text size="xs" c="dimmed">This logs the user out everywhere.</Text>
      </Stack>
    </FormButton>
  )
}

function Remove({ user }: { user: User }) {
  const remove = useWrite((reason: string) => write('delete', '/users/{name}', { params: { path: { name: user.name } } } as never, { reason }))
  return (
    <ConfirmAction label="Remove" title={`Remove the user ${user.name}?`} does={(why) => ({ curl: { method: 'DELETE', path: `/users/${encodeURIComponent(user.name)}`, reason: why }, cli: `user remove ${shell(user.name)}${because(why)}` })} needs="admin" button={small} reason="optional" run={(reason) => remove.mutateAsync(reason)}>
      <Text size="sm">{user.name} ({user.role}) will no longer be able to log in. {user.sessions === 0 ? 'No sessions are open' : `${user.sessions} open session${user.sessions === 1 ? ' ends' : 's end'} on every node`}. Their actions stay in the audit log.</Text>
      <Text size="sm">Tokens that they created stay valid. To list and revoke those too, run <code>meridian user remove {user.name} --revoke-tokens</code>.</Text>
    </ConfirmAction>
  )
}
