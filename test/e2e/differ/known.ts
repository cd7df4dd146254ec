export const isKnown = (request, { error }) => error.includes('duplicate key')
