package ui

type tenantList struct {
	Tenants []tenant
	Notes   []string
}

type tenantsView struct {
	tenantList
	pages
}

type tenant struct {
	Namespace, Name, Default, DefaultFrom, Fence string
	Depth                                        int
	Restricted, Missing                          bool
	Allowed, AllowedFrom                         []string
}

func fillTenants(l *look, q question) (any, error) {
	found, err := read[tenantList](l, q)
	top := mostDeep
	for _, t := range found.Tenants {
		top = min(top, t.Depth)
	}
	for i := range found.Tenants {
		found.Tenants[i].Depth = min(found.Tenants[i].Depth-top, mostDeep)
	}
	v := &tenantsView{tenantList: found}
	v.Tenants, v.pages = paged(l, found.Tenants)
	return v, err
}

const mostDeep = 6 // for which the style sheet has room

type denialList struct {
	Denials []denial
	Notes   []string
}

type denialsView struct {
	denialList
	pages
}

type denial struct {
	Namespace, Release, Reason, Message, First, Last string
	Objects                                          []string
	Count                                            int
}

func fillDenials(l *look, q question) (any, error) {
	found, err := read[denialList](l, q)
	v := &denialsView{denialList: found}
	v.Denials, v.pages = paged(l, found.Denials)
	return v, err
}
