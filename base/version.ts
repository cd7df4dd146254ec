/** The version this code was published as; a test keeps it equal to package.json. */
export const version = '0.6.0'
