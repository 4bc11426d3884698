export const tabs = ['users', 'tokens', 'roles', 'sign-on', 'geo'] as const
export type Tab = (typeof tabs)[number]
