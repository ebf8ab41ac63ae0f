kubectl create namespace team
deploy team hello
