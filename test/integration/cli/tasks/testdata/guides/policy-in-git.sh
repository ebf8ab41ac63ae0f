zone_class blue dc1
zone_class green dc2
labelled_namespace media
restrict media blue blue,green
deploy media player
cp -R config/samples/policy-repo/. .
git init
git config user.name Admin
git config user.email admin@example.com
git config commit.gpgsign false
