# Name the release after the tenant (acme or tenant-acme) and install it in the parent's namespace.
# Release acme in tenant-root creates the namespace tenant-acme. Release web in tenant-acme creates
# tenant-acme-web.

# The classes that the tenant may use, limited to those that its parent may use. If absent, the
# tenant inherits the parent's list. An empty list allows no class.
# allowedAffinityClasses: [dc1, dc2]

# The class of applications that name none. Empty inherits the parent's default.
defaultAffinityClass: ""

# The mode of the namespace: deny, warn or audit. If the parent's namespace has a stricter mode when
# the chart is rendered, that mode is used.
enforce: deny

tenant:
  # Create the Tenant object. Leave this off on a platform such as Cozystack, which creates this
  # release from a Tenant. A tenant namespace without a Tenant object allows no class.
  create: false
