# A tenant that may use two classes. Leave out tenant.create if a platform creates the Tenant.
allowedAffinityClasses: [dc1, dc2]
defaultAffinityClass: dc1
tenant:
  create: true
