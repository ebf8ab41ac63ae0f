blank_issues_enabled: false
contact_links:
  - name: Security vulnerability
    url: https://github.com/cozystack/affinityclass/security/advisories/new
    about: If a Pod can run outside its class, please report it privately
